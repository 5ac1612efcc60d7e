/**
 * The evaluator's window functions. The frame of a row is found by testing every row of its
 * partition against the definition of both bounds.
 */
import type { WindowFrame } from '../../../src/query/parse/api.ts';
import { AGGREGATES } from './aggregates.ts';
import { type Direction, orderKeys, type Row, Time, Unsupported, type Value } from './values.ts';

/** What a window call needs of one row. */
export interface WindowRow {
  readonly keys: Row;
  readonly args: Row;
}

/** A negative offset precedes the current row. It is infinite if the frame is unbounded. */
export interface Frame {
  readonly unit: WindowFrame['unit'];
  readonly start: number;
  readonly end: number;
}

export interface WindowCall {
  readonly name: string;
  readonly directions: readonly Direction[];
  readonly frame: Frame;
  readonly ignoresNulls: boolean;
}

/** Returns the result for each row of a sorted partition. */
export function windowValues(call: WindowCall, rows: readonly WindowRow[]): Value[] {
  const { name, directions, ignoresNulls } = call;
  const peers = peerGroupsOf(rows, directions);
  const all = rows.map(({ args }) => args);
  const valuesOf = (some: readonly Row[]) =>
    ignoresNulls ? some.filter(([value]) => value !== null) : some;
  if (name === 'row_number') return rows.map((_, at) => BigInt(at + 1));
  if (name === 'dense_rank') return peers.map((group) => BigInt(group + 1));
  if (name === 'rank') return peers.map((group) => BigInt(peers.indexOf(group) + 1));
  if (name === 'ntile') return tiles(rows.length, Number(all[0]![0]));
  if (name === 'lag' || name === 'lead') {
    return all.map(([own, offset = 1n, fallback = null], at) => {
      let left = Number(offset);
      for (let other = at; left > 0;) {
        other += name === 'lag' ? -1 : 1;
        const value = all[other]?.[0];
        if (value === undefined) return fallback;
        if ((value !== null || !ignoresNulls) && --left === 0) return value;
      }
      return own!;
    });
  }
  const ofFrame =
    AGGREGATES[name] ??
    {
      first_value: (some: readonly Row[]) => valuesOf(some)[0]?.[0] ?? null,
      last_value: (some: readonly Row[]) => valuesOf(some).at(-1)?.[0] ?? null,
      nth_value: (some: readonly Row[]) => valuesOf(some)[Number(all[0]![1]) - 1]?.[0] ?? null,
    }[name];
  if (ofFrame === undefined) throw new Unsupported(`the window function ${name}`);
  const results = new Map<string, Value>();
  return framesOf(call, rows, peers).map(([from, until]) => {
    const key = `${from} ${until}`;
    if (!results.has(key)) results.set(key, ofFrame(all.slice(from, until)));
    return results.get(key)!;
  });
}

/** Numbers the runs of rows with the same sort keys. */
function peerGroupsOf(rows: readonly WindowRow[], directions: readonly Direction[]): number[] {
  let group = 0;
  return rows.map(({ keys }, at) =>
    at > 0 && orderKeys(rows[at - 1]!.keys, keys, directions) !== 0 ? ++group : group,
  );
}

/** The first tiles get one row more, if the rows cannot be divided evenly. */
function tiles(rows: number, count: number): Value[] {
  const sizeOf = (tile: number) => Math.floor(rows / count) + +(tile < rows % count);
  return Array.from({ length: count }, (_, tile) =>
    Array<Value>(sizeOf(tile)).fill(BigInt(tile + 1)),
  ).flat();
}

/** Returns the half-open range of each row's frame. */
function framesOf(
  { frame, directions }: WindowCall,
  rows: readonly WindowRow[],
  peers: readonly number[],
): (readonly [from: number, until: number])[] {
  const sign = directions[0]?.direction === 'descending' ? -1 : 1;
  const values = rows.map(({ keys: [key = null] }) =>
    key === null ? null : sign * (key instanceof Time ? key.ms : Number(key)),
  );
  /** Returns a number whose sign tells on which side of the bound of row `at` the other row is. */
  const sideOf = (other: number, at: number, offset: number): number => {
    if (!Number.isFinite(offset)) return -offset;
    if (frame.unit === 'rows') return other - (at + offset);
    if (frame.unit === 'groups') return peers[other]! - (peers[at]! + offset);
    const [own, its] = [values[at]!, values[other]!];
    // Only its peers are within any distance of a NULL.
    if (offset === 0 || own === null || its === null) return peers[other]! - peers[at]!;
    return its - (own + offset);
  };
  return rows.map((_, at) => {
    const from = rows.findIndex((_row, other) => sideOf(other, at, frame.start) >= 0);
    const last = rows.findLastIndex((_row, other) => sideOf(other, at, frame.end) <= 0);
    return from < 0 || last < from ? [0, 0] : [from, last + 1];
  });
}
