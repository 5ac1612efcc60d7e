/**
 * Deduplicates rows with the same series, measure name and time across several sources.
 *
 *   source 0 (objects)   source 1 (older generation)   source 2 (newer generation)
 *        t1  v1               t1  v3                        t1  v2
 *                             ▲ stays: highest version      ▲ came later with a lower one: rejected
 *        ▲ replaced by an upsert
 *
 * The highest version wins; among equal versions, the earliest source wins. As documented for
 * WriteRecords, a row is rejected if, on arrival, a higher version exists, or the same version with
 * different values. Rows arrive in source order. A row that was replaced later does not count as
 * rejected, and neither does an identical retry. A source has at most one row per key.
 *
 * A row with version 0 amends the preceding ones (memory/version-rule.ts): the version and the
 * measures that it lacks are unchanged. A row built only from such rows competes as version 1. An
 * amended row no longer belongs to the load that stored it.
 *
 * Sources are joined one by one, which takes about five times as long as reading them, so callers
 * read disjoint sources separately. Rejected rows are searched for only among the few rows whose
 * key exists in another source; that costs ten times as much as reading.
 */
import { assert } from '../base/assert.ts';
import { LOAD_COLUMN_ID, REPLACED_COLUMN_ID } from '../base/load-column.ts';
import { objectColumn } from './object-layout.ts';

/** The load column is ignored when the values of two rows are compared. */
const LOAD_COLUMN = textColumn(LOAD_COLUMN_ID);
const REPLACED_COLUMN = textColumn(REPLACED_COLUMN_ID);

function textColumn(columnId: number): string {
  return objectColumn({ kind: 'measure', columnId, type: 'varchar' }).name;
}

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

/**
 * A SELECT of the rejected rows. It has the columns of the merged relation, then existing_version.
 */
export function rejectedRelation(merge: MergedSources): string {
  const columns = columnsOf(merge).join(', ');
  const key = keyOf(merge).join(', ');
  const measures = merge.measures.filter((name) => name !== LOAD_COLUMN);
  const values = `row(${['NULL', ...measures].join(', ')})`;
  const overlapping = {
    ...merge,
    sources: merge.sources.map((_, at) => overlappingRows(merge, at)),
  };
  return (
    `SELECT ${columns}, existing_version FROM (SELECT *, ` +
    `max(greatest(ts_version, 1)) OVER (PARTITION BY ${key} ORDER BY source ` +
    'ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING) AS existing_version, ' +
    `${values} AS own_values, ` +
    `first_value(${values}) OVER (PARTITION BY ${key}, greatest(ts_version, 1) ` +
    'ORDER BY source) AS first_values ' +
    `FROM (${ranked(overlapping)})) WHERE ts_version <> 0 AND (existing_version > ts_version OR ` +
    '(existing_version = ts_version AND own_values IS DISTINCT FROM first_values))'
  );
}

/**
 * A SELECT of the rows that imports and batch loads in one source replace. It has the columns of
 * the merged relation, then the id of the load.
 */
export function replacedRelation(merge: MergedSources, at: number): string {
  const earlier = mergedRelation({ ...merge, sources: merge.sources.slice(0, at) });
  const loaded = `SELECT * FROM (${merge.sources[at]}) WHERE ${LOAD_COLUMN} IS NOT NULL AND ts_version > 1`;
  const conditions = [
    ...keyOf(merge).map((name) => `a.${name} IS NOT DISTINCT FROM b.${name}`),
    'b.ts_version > a.ts_version',
    `b.${LOAD_COLUMN} IS DISTINCT FROM a.${LOAD_COLUMN}`,
  ];
  return (
    `SELECT a.*, b.${LOAD_COLUMN} AS ${REPLACED_COLUMN} ` +
    `FROM (${earlier}) AS a JOIN (${loaded}) AS b ON ${conditions.join(' AND ')}`
  );
}

/** A SELECT of the rows of one source whose key another source has too. */
function overlappingRows(merge: MergedSources, at: number): string {
  const key = keyOf(merge);
  const others = merge.sources
    .filter((_, other) => other !== at)
    .map((source) => `SELECT ${key.join(', ')} FROM (${source})`);
  if (others.length === 0) return `SELECT * FROM (${merge.sources[at]}) WHERE false`;
  const condition = key.map((name) => `a.${name} IS NOT DISTINCT FROM b.${name}`).join(' AND ');
  return (
    `SELECT a.* FROM (${merge.sources[at]}) AS a SEMI JOIN ` +
    `(${others.join(' UNION ALL ')}) AS b ON ${condition}`
  );
}

function ranked({ sources, ...merge }: MergedSources): string {
  const columns = columnsOf(merge).join(', ');
  return sources
    .map((source, rank) => `SELECT ${columns}, ${rank} AS source FROM (${source})`)
    .join(' UNION ALL ');
}

type Columns = Pick<MergedSources, 'dimensions' | 'measures'>;

function columnsOf({ dimensions, measures }: Columns): readonly string[] {
  return [...dimensions, 'measure_name', 'time', 'ts_version', ...measures];
}

function keyOf({ dimensions }: Columns): readonly string[] {
  return [...dimensions, 'measure_name', 'time'];
}
