/** The page that draws a table's tiles as rectangles in series space and time. */
import { type Signal, useSignal } from '@preact/signals';
import { useMemo } from 'preact/hooks';
import { quotedName } from '../../src/query/edit/api.ts';
import { chosenTable, tab } from '../query/tabs.ts';
import { isQuery } from '../server/query.ts';
import { databases, tablesOf, viewKindOf } from '../server/schema.ts';
import { useRows } from '../server/use-rows.ts';
import { bytesText, countText } from '../texts.ts';
import { minuteText } from '../times.ts';
import { type ReadTiles, readTiles } from './read-tiles.ts';
import {
  type Box,
  boxesOf,
  spanOf,
  storeOf,
  type TileFacts,
  type TimeSpan,
  tileOf,
} from './tile-data.ts';

const STORES = [
  ['memory', 'memory store'],
  ['magnetic', 'magnetic store'],
  ['both', 'both, such as late rows'],
] as const;
const LAST = [
  { label: 'all times', seconds: Number.POSITIVE_INFINITY },
  { label: 'last 30 days', seconds: 30 * 86_400 },
  { label: 'last day', seconds: 86_400 },
  { label: 'last 3 hours', seconds: 3 * 3600 },
] as const;
const EVERY_MS = 5000;

export function Tiles() {
  const chosen = useSignal<string | undefined>(undefined);
  const last = useSignal(0);
  const names = (databases.value ?? []).flatMap((database) =>
    (tablesOf(database) ?? [])
      .filter((table) => viewKindOf(database, table) !== 'view')
      .map((table) => ({ database, table })),
  );
  const { database, table } = chosenTable.value ?? {};
  // The selected table may have been deleted.
  const tableName =
    names.find((each) => each.database === database && each.table === table) ?? names[0];
  const from = tableName && `${quotedName(tableName.database)}.${quotedName(tableName.table)}`;
  const rows = useRows(from && `SHOW TILES FROM ${from}`, EVERY_MS);
  const tiles = useMemo(() => (Array.isArray(rows) ? rows.map(tileOf) : undefined), [rows]);
  const read = useReadTiles(tableName);
  const all = tiles ?? [];
  const whole = spanOf(all);
  const seconds = LAST[last.value]?.seconds ?? Number.POSITIVE_INFINITY;
  const span = whole && { ...whole, from: Math.max(whole.from, whole.until - seconds) };
  const selected = all.find(({ id }) => id === chosen.value);
  if (databases.value?.every((each) => tablesOf(each)?.length === 0)) {
    return (
      <main class="page">
        <h1>Tiles</h1>
        <p class="hint">
          No tables yet. This page shows how the rows of a table are partitioned into tiles.
        </p>
      </main>
    );
  }
  return (
    <main class="page tiles">
      <h1>Tiles</h1>
      <Choices names={names} tableName={tableName} last={last} />
      {tiles !== undefined && span === undefined && <p class="hint">This table has no rows yet.</p>}
      {span && (
        <TileMap
          boxes={boxesOf(all, span)}
          read={read}
          chosen={chosen.value}
          choose={(id) => {
            chosen.value = id;
          }}
        />
      )}
      {span && <TimeAxis span={span} />}
      {selected ? (
        <Facts tile={selected} />
      ) : (
        <p class="hint">
          Series run from top to bottom, and time from left to right. A stronger colour means a
          higher row density. Tiles that the last query read are outlined. Select a tile to see its
          contents.
        </p>
      )}
    </main>
  );
}

/**
 * Returns the tiles that the editor's last query reads; undefined if it does not read the table.
 */
function useReadTiles(tableName: TableName | undefined): ReadTiles | undefined {
  const { runs, activeRun } = tab.value;
  const sql = runs.value[activeRun.value]?.expanded.sql ?? '';
  const plan = useRows(isQuery(sql) ? `EXPLAIN ${sql}` : undefined);
  if (!Array.isArray(plan) || tableName === undefined) return undefined;
  const lines = plan.map(([line]) => line ?? '');
  return readTiles(lines, `"${tableName.database}"."${tableName.table}"`);
}

interface TableName {
  readonly database: string;
  readonly table: string;
}

interface ChoicesProps {
  readonly names: readonly TableName[];
  readonly tableName: TableName | undefined;
  readonly last: Signal<number>;
}

function Choices({ names, tableName, last }: ChoicesProps) {
  return (
    <div class="toolbar">
      <label>
        Table{' '}
        <select
          onChange={({ currentTarget }) => {
            chosenTable.value = names[currentTarget.selectedIndex];
          }}
        >
          {names.map(({ database, table }) => (
            <option
              key={`${database}.${table}`}
              selected={database === tableName?.database && table === tableName.table}
            >
              {database}.{table}
            </option>
          ))}
        </select>
      </label>
      <select
        aria-label="Times"
        onChange={({ currentTarget }) => {
          last.value = currentTarget.selectedIndex;
        }}
      >
        {LAST.map(({ label }) => (
          <option key={label}>{label}</option>
        ))}
      </select>
      <span class="gap" />
      {STORES.map(([store, label]) => (
        <span key={store} class={`legend ${store}`}>
          {label}
        </span>
      ))}
    </div>
  );
}

function TimeAxis({ span: { from, until } }: { span: TimeSpan }) {
  return (
    <div class="time-axis hint">
      {[0, 0.25, 0.5, 0.75, 1].map((share) => (
        <time key={share}>{minuteText((from + share * (until - from)) * 1000)}</time>
      ))}
    </div>
  );
}

interface TileMapProps {
  readonly boxes: readonly Box[];
  readonly read: ReadTiles | undefined;
  readonly chosen: string | undefined;
  readonly choose: (id: string) => void;
}

function TileMap({ boxes, read, chosen, choose }: TileMapProps) {
  return (
    <div class="tile-map">
      {boxes.map(({ tile, x, y, width, height, heat }) => (
        <button
          key={tile.id}
          type="button"
          class={`tile ${storeOf(tile)} ${read?.(tile.id) ? 'read' : ''}`}
          aria-pressed={tile.id === chosen}
          aria-label={`${tile.name}, ${countText(tile.hotRows + tile.objectRows)} rows`}
          title={`${tile.name}: ${countText(tile.hotRows + tile.objectRows)} rows`}
          onClick={() => choose(tile.id)}
          style={{
            left: `${x * 100}%`,
            top: `${y * 100}%`,
            width: `${width * 100}%`,
            height: `${height * 100}%`,
            '--heat': heat,
          }}
        >
          {width > 0.1 && height > 0.08 && `${countText(tile.hotRows + tile.objectRows)} rows`}
        </button>
      ))}
    </div>
  );
}

function Facts({ tile }: { tile: TileFacts }) {
  const boundText = (seconds: number | undefined, none: string) =>
    seconds === undefined ? none : minuteText(seconds * 1000);
  const facts: readonly (readonly [string, string])[] = [
    [
      'Time range',
      `${boundText(tile.timeFrom, 'the beginning')} to ${boundText(tile.timeUntil, 'the end')}`,
    ],
    ['Rows from', `${boundText(tile.oldest, '–')} to ${boundText(tile.newest, '–')}`],
    ['Space', `${percent(tile.spaceFrom)} to ${percent(tile.spaceUntil)}`],
    ['Memory store', `${countText(tile.hotRows)} rows, ${bytesText(tile.hotBytes)}`],
    [
      'Magnetic store',
      `${countText(tile.objectRows)} rows in ${tile.objects} objects, ${bytesText(tile.objectBytes)}`,
    ],
  ];
  return (
    <section aria-label="Selected tile">
      <h2>{tile.name}</h2>
      <table class="facts">
        <tbody>
          {facts.map(([name, text]) => (
            <tr key={name}>
              <th scope="row">{name}</th>
              <td>{text}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

function percent(share: number): string {
  return `${Number((share * 100).toFixed(1))} %`;
}
