/** The page that draws a table's tiles and objects as rectangles in series space and time. */
import { type Signal, useSignal } from '@preact/signals';
import { useMemo } from 'preact/hooks';
import { quotedName } from '../../src/query/edit/api.ts';
import { detailsAddress } from '../details/address.ts';
import { chosenTable, tab } from '../query/tabs.ts';
import { isQuery } from '../server/query.ts';
import { columnsOf, databases, tablesOf, viewKindOf } from '../server/schema.ts';
import { useRows } from '../server/use-rows.ts';
import { bytesText, countText } from '../texts.ts';
import { minuteText, zoneName } from '../times.ts';
import type { ObjectFacts } from './object-data.ts';
import {
  Bands,
  type Condition,
  ObjectList,
  type ObjectsByTile,
  Pruning,
  useObjects,
} from './objects.tsx';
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
  const prunedBy = useSignal<Condition>({ column: '', value: '' });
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
  const columns = keyColumnsOf(tableName);
  // A condition that was chosen for another table may name a column that this one lacks.
  const condition = columns.includes(prunedBy.value.column)
    ? prunedBy.value
    : { column: columns[0] ?? '', value: '' };
  const listing = useObjects(from, all, condition);
  const objects = listing instanceof Error ? undefined : listing;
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
      <header class="heading">
        <h1>Tiles</h1>
        {tableName && (
          <a href={detailsAddress(tableName)}>
            Details of {tableName.database}.{tableName.table}
          </a>
        )}
      </header>
      <Choices names={names} tableName={tableName} last={last} />
      {tiles !== undefined && span === undefined && <p class="hint">This table has no rows yet.</p>}
      {all.some((tile) => tile.objects > 0) && (
        <Pruning columns={columns} condition={condition} chosen={prunedBy} objects={listing} />
      )}
      {span && (
        <TileMap
          objects={objects}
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
        <Facts tile={selected} objects={objects?.get(selected.id) ?? []} />
      ) : (
        <p class="hint">
          Series run from top to bottom, and time from left to right. A stronger colour means a
          higher row density. The rectangles in a tile are its objects, and those of a re-tiled
          window each have a range of series keys. Tiles that the last query read are outlined.
          Select a tile to see its contents.
        </p>
      )}
    </main>
  );
}

function keyColumnsOf(name: TableName | undefined): readonly string[] {
  return ((name && columnsOf(name.database, name.table)) ?? [])
    .filter(({ kind }) => kind === 'dimension' || kind === 'measure_name')
    .map((column) => column.name);
}

function nameOf({ id, isOffloaded }: TileFacts, objects: readonly ObjectFacts[] = []): string {
  if (isOffloaded) return 'Older tiles in manifests';
  return `${objects.some(({ isRetiled }) => isRetiled) ? 'Window' : 'Tile'} ${id}`;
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
        <time key={share}>
          {minuteText((from + share * (until - from)) * 1000)}
          {share === 1 && ` ${zoneName()}`}
        </time>
      ))}
    </div>
  );
}

interface TileMapProps {
  readonly boxes: readonly Box[];
  readonly objects: ObjectsByTile | undefined;
  readonly read: ReadTiles | undefined;
  readonly chosen: string | undefined;
  readonly choose: (id: string) => void;
}

function TileMap({ boxes, objects, read, chosen, choose }: TileMapProps) {
  return (
    <div class="tile-map">
      {boxes.map(({ tile, span, x, y, width, height, heat }) => (
        <button
          key={tile.id}
          type="button"
          class={`tile ${storeOf(tile)} ${read?.(tile.id) ? 'read' : ''}`}
          aria-pressed={tile.id === chosen}
          aria-label={`${nameOf(tile, objects?.get(tile.id))}, ${countText(tile.hotRows + tile.objectRows)} rows`}
          title={`${nameOf(tile, objects?.get(tile.id))}: ${countText(tile.hotRows + tile.objectRows)} rows`}
          onClick={() => choose(tile.id)}
          style={{
            left: `${x * 100}%`,
            top: `${y * 100}%`,
            width: `${width * 100}%`,
            height: `${height * 100}%`,
            '--heat': heat,
          }}
        >
          <Bands objects={objects?.get(tile.id) ?? []} span={span} />
          {width > 0.1 && height > 0.08 && (
            <span class="tile-label">{countText(tile.hotRows + tile.objectRows)} rows</span>
          )}
        </button>
      ))}
    </div>
  );
}

function Facts({ tile, objects }: { tile: TileFacts; objects: readonly ObjectFacts[] }) {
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
      <h2>{nameOf(tile, objects)}</h2>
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
      <ObjectList objects={objects} />
    </section>
  );
}

function percent(share: number): string {
  return `${Number((share * 100).toFixed(1))} %`;
}
