/** Finds the periods in which an object has rows. */
import type { MsRange } from '../../base/time/ms-ranges.ts';
import { objectColumn } from '../format/object-layout.ts';
import { objectsRelation, type ReadableObject } from './read-objects.ts';

export interface TimesRequest {
  /** Later rows do not count. */
  readonly before: bigint;
  /** Only gaps of at least this length separate two ranges. */
  readonly gapMs: number;
  /** Beyond this number of ranges, the smallest gaps are filled. */
  readonly rangesMax: number;
}

/** Returns ranges that contain all rows. `select` returns the first column of a result. */
export async function objectTimes(
  select: (statement: string) => Promise<readonly number[]>,
  object: ReadableObject,
  { before, gapMs, rangesMax }: TimesRequest,
): Promise<readonly MsRange[]> {
  const { name } = objectColumn({ kind: 'time' });
  const rows = objectsRelation({ objects: [object], columns: [{ kind: 'time' }] });
  const ms = `${name} // 1000000 - CAST(${name} % 1000000 < 0 AS BIGINT)`;
  const cells = await select(
    `WITH times AS (SELECT ${ms} AS ms FROM (${rows}) WHERE ${name} < CAST('${before}' AS BIGINT)), ` +
      `bins AS (SELECT min(ms) AS lo, max(ms) + 1 AS hi FROM times GROUP BY floor(ms / ${gapMs})), ` +
      'gaps AS (SELECT lag(hi) OVER (ORDER BY lo) AS lo, lo AS hi FROM bins), ' +
      `widest AS (SELECT lo, hi FROM gaps WHERE hi - lo >= ${gapMs} ` +
      `ORDER BY hi - lo DESC, lo LIMIT ${rangesMax - 1}) ` +
      'SELECT unnest([lo, hi]) AS edge FROM (SELECT lo, hi FROM widest UNION ALL ' +
      'SELECT min(lo), max(hi) FROM bins HAVING count(*) > 0)',
  );
  const edges = cells.toSorted((a, b) => a - b);
  return edges.flatMap((from, at): MsRange[] => (at % 2 === 0 ? [[from, edges[at + 1]!]] : []));
}
