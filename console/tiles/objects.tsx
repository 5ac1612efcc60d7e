/** The parts of the tile map that show objects, and which of them a dimension's value prunes. */
import type { Signal } from '@preact/signals';
import { useMemo } from 'preact/hooks';
import { sumOf } from '../../src/base/numbers/arithmetic.ts';
import { quotedText } from '../../src/base/text/sql-quotes.ts';
import { quotedName } from '../../src/query/edit/api.ts';
import { useRows } from '../server/use-rows.ts';
import { bytesText, countText } from '../texts.ts';
import { minuteText } from '../times.ts';
import { bandsOf, byTile, type ObjectFacts, objectOf } from './object-data.ts';
import type { TileFacts, TimeSpan } from './tile-data.ts';

/** A browser draws this many objects without a noticeable pause. */
const OBJECTS_MAX = 20_000;

export interface Condition {
  readonly column: string;
  /** Empty if no value has been chosen. */
  readonly value: string;
}

export type ObjectsByTile = ReadonlyMap<string, readonly ObjectFacts[]>;

/** Returns the objects of a table, or the reason why they are not shown. */
export function useObjects(
  from: string | undefined,
  tiles: readonly TileFacts[],
  { column, value }: Condition,
): ObjectsByTile | Error | undefined {
  const resident = tiles.filter(({ isOffloaded }) => !isOffloaded);
  const count = sumOf(resident, ({ objects }) => objects);
  const where = value === '' ? '' : ` WHERE ${quotedName(column)} = ${quotedText(value)}`;
  const sql = count > 0 && count <= OBJECTS_MAX ? `SHOW OBJECTS FROM ${from}${where}` : undefined;
  // Objects are immutable, so they are listed again only if the tiles have changed.
  const version = resident.length + sumOf(resident, ({ objectBytes }) => objectBytes);
  const rows = useRows(sql, undefined, version);
  const objects = useMemo(
    () => (rows instanceof Error ? rows : rows && byTile(rows.map(objectOf))),
    [rows],
  );
  return count > OBJECTS_MAX ? new Error(`The table has ${countText(count)} of them.`) : objects;
}

interface PruningProps {
  readonly columns: readonly string[];
  readonly condition: Condition;
  readonly chosen: Signal<Condition>;
  readonly objects: ObjectsByTile | Error | undefined;
}

export function Pruning({ columns, condition, chosen, objects }: PruningProps) {
  return (
    <div class="toolbar">
      <label>
        Prune by{' '}
        <select
          onChange={({ currentTarget }) => {
            chosen.value = { ...condition, column: columns[currentTarget.selectedIndex] ?? '' };
          }}
        >
          {columns.map((column) => (
            <option key={column} selected={column === condition.column}>
              {column}
            </option>
          ))}
        </select>
      </label>
      =
      <input
        aria-label="Value"
        placeholder="value"
        value={condition.value}
        onInput={({ currentTarget }) => {
          chosen.value = { ...condition, value: currentTarget.value };
        }}
      />
      <output class="hint">{summaryOf(objects)}</output>
    </div>
  );
}

function summaryOf(objects: ObjectsByTile | Error | undefined): string {
  if (objects instanceof Error) return `Objects are not shown. ${objects.message}`;
  const all = [...(objects?.values() ?? [])].flat();
  if (all[0]?.isPruned === undefined) return '';
  const left = all.filter(({ isPruned }) => !isPruned);
  const size = (some: readonly ObjectFacts[]) => bytesText(sumOf(some, ({ bytes }) => bytes));
  return (
    `${countText(left.length)} of ${countText(all.length)} objects remain, ` +
    `with ${size(left)} of ${size(all)}.`
  );
}

/** `span` is the time that the box of their tile covers. */
export function Bands({ objects, span }: { objects: readonly ObjectFacts[]; span: TimeSpan }) {
  const bands = useMemo(() => bandsOf(objects), [objects]);
  const percentAt = (time: number) => ((time - span.from) / (span.until - span.from || 1)) * 100;
  return (
    <>
      {bands.map(({ object, y, height }) => (
        <span
          key={object.key}
          class={`object ${object.isPruned ? 'pruned' : object.isPruned === false ? 'remains' : ''}`}
          title={`${object.seriesKeys ?? 'Object'}: ${countText(object.rows)} rows`}
          style={{
            left: `${percentAt(object.oldest)}%`,
            top: `${y * 100}%`,
            width: `${percentAt(object.newest) - percentAt(object.oldest)}%`,
            height: `${height * 100}%`,
          }}
        />
      ))}
    </>
  );
}

/** Lists the objects of a tile that are not pruned. */
export function ObjectList({ objects }: { objects: readonly ObjectFacts[] }) {
  const left = objects.filter(({ isPruned }) => !isPruned);
  if (left.length === 0) return null;
  return (
    <table class="facts" aria-label="Objects">
      <thead>
        <tr>
          {['Series keys', 'Rows from', 'Series', 'Rows', 'Size'].map((head) => (
            <th key={head} scope="col">
              {head}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {left.map(({ key, seriesKeys, oldest, newest, series, rows, bytes }) => (
          <tr key={key}>
            <td>{seriesKeys ?? '–'}</td>
            <td>{`${minuteText(oldest * 1000)} to ${minuteText(newest * 1000)}`}</td>
            <td>{series === undefined ? '–' : countText(series)}</td>
            <td>{countText(rows)}</td>
            <td>{bytesText(bytes)}</td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
