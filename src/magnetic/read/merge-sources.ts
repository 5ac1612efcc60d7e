/**
 * Generates SQL that deduplicates rows with the same series, measure name and time across several
 * sources, for queries. A seal applies the same rule without SQL (maintenance/seal/merge-rows.ts).
 *
 *   source 0 (objects)   source 1 (older generation)   source 2 (newer generation)
 *        t1  v1               t1  v3                        t1  v2
 *                             ▲ stays: highest version      ▲ came later with a lower one
 *        ▲ replaced by an upsert
 *
 * The highest version wins; among equal versions, the earliest source wins. Rows arrive in source
 * order, and a source has at most one row per key.
 *
 * A row with version 0 amends the preceding ones (memory/tile/version-rule.ts): the version and the
 * measures that it lacks are unchanged. A row built only from such rows competes as version 1. An
 * amended row no longer belongs to the load that stored it.
 *
 * Sources are joined one by one, which takes about five times as long as reading them, so callers
 * read disjoint sources separately.
 */
import { assert } from '../../base/assert.ts';
import { LOAD_COLUMN_ID } from '../../base/rows/hidden-columns.ts';
import { objectColumn } from '../format/object-layout.ts';

const LOAD_COLUMN = objectColumn({
  kind: 'measure',
  columnId: LOAD_COLUMN_ID,
  type: 'varchar',
}).name;

export interface MergedSources {
  /** SELECTs with all columns named below, in the order in which their rows arrived. */
  readonly sources: readonly string[];
  /** Names of the dimensions and of the measure columns in the sources. */
  readonly dimensions: readonly string[];
  readonly measures: readonly string[];
}

/**
 * A SELECT that has each key once. Its columns are the dimensions, measure_name, time, ts_version
 * and the measures.
 */
export function mergedRelation(merge: MergedSources): string {
  const [first, ...later] = merge.sources;
  assert(first !== undefined, 'there is something to merge');
  const columns = columnsOf(merge).join(', ');
  return later.reduce(
    (earlier, source) => joined(merge, earlier, source),
    `SELECT ${columns} FROM (${first})`,
  );
}

/** Joins two sources; the rows of `earlier` came first, and are `a` in the SQL. */
function joined(merge: MergedSources, earlier: string, later: string): string {
  const key = keyOf(merge);
  const values = ['ts_version', ...merge.measures];
  const pairs = [
    ...key.map((name) => `coalesce(a.${name}, b.${name}) AS ${name}`),
    ...values.flatMap((name) => [`a.${name} AS a_${name}`, `b.${name} AS b_${name}`]),
  ];
  const counts =
    "CASE WHEN b.ts_version IS NULL THEN 'a' WHEN a.ts_version IS NULL THEN 'b' " +
    "WHEN b.ts_version = 0 THEN 'both' " +
    "WHEN b.ts_version > greatest(a.ts_version, 1) THEN 'b' ELSE 'a' END";
  const condition = key.map((name) => `a.${name} IS NOT DISTINCT FROM b.${name}`).join(' AND ');
  const chosen = values.map((name) => {
    const both = amendedValue(name);
    const own = `WHEN 'a' THEN a_${name} WHEN 'b' THEN b_${name}`;
    return `CASE counts ${own} ELSE ${both} END AS ${name}`;
  });
  return (
    `SELECT ${[...key, ...chosen].join(', ')} FROM ` +
    `(SELECT ${pairs.join(', ')}, ${counts} AS counts FROM (${earlier}) AS a FULL JOIN (${later}) AS b ON ${condition})`
  );
}

function amendedValue(name: string): string {
  if (name === 'ts_version') return `a_${name}`;
  return name === LOAD_COLUMN ? `b_${name}` : `coalesce(b_${name}, a_${name})`;
}

type Columns = Pick<MergedSources, 'dimensions' | 'measures'>;

function columnsOf({ dimensions, measures }: Columns): readonly string[] {
  return [...dimensions, 'measure_name', 'time', 'ts_version', ...measures];
}

function keyOf({ dimensions }: Columns): readonly string[] {
  return [...dimensions, 'measure_name', 'time'];
}
