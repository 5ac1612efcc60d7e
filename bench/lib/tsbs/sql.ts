/** Renders the benchmark queries as SQL. The dialects differ in timestamp literals and binning. */
import { NEWEST_BINS, type Query, THRESHOLD } from './queries.ts';

export interface Dialect {
  readonly table: string;
  /** A timestamp literal of the same type as the `time` column. */
  readonly timestamp: (ms: number) => string;
  /** An expression for the start of the bin that contains `time`. */
  readonly bin: (ms: number) => string;
  /** A query for the latest row of each host. */
  readonly newestRows: (measures: readonly string[]) => string;
}

export function sqlOf(query: Query, dialect: Dialect): string {
  const { table, bin } = dialect;
  const { kind, measures, binMs } = query;
  const where = conditions(query, dialect).join(' AND ');
  const list = (aggregate: string): string =>
    measures.map((name) => `${aggregate}(${name}) AS ${aggregate}_${name}`).join(', ');
  switch (kind) {
    case 'max-by-time':
      return `SELECT ${bin(binMs)} AS t, ${list('max')} FROM ${table} WHERE ${where} GROUP BY ${bin(binMs)} ORDER BY t`;
    case 'average-by-host':
      return `SELECT ${bin(binMs)} AS t, hostname, ${list('avg')} FROM ${table} WHERE ${where} GROUP BY ${bin(binMs)}, hostname ORDER BY t, hostname`;
    case 'newest-bins':
      return `SELECT ${bin(binMs)} AS t, ${list('max')} FROM ${table} WHERE time < ${dialect.timestamp(query.untilMs)} GROUP BY ${bin(binMs)} ORDER BY t DESC LIMIT ${NEWEST_BINS}`;
    case 'above':
      return `SELECT * FROM ${table} WHERE ${where}`;
    case 'newest-rows':
      return dialect.newestRows(measures);
  }
}

function conditions(query: Query, { timestamp }: Dialect): readonly string[] {
  const { kind, measures, hosts, fromMs, untilMs } = query;
  const names = hosts.map((name) => `'${name}'`).join(', ');
  return [
    ...(kind === 'above' ? [`${measures[0]} > ${THRESHOLD}`] : []),
    ...(hosts.length > 0 ? [`hostname IN (${names})`] : []),
    `time >= ${timestamp(fromMs)}`,
    `time < ${timestamp(untilMs)}`,
  ];
}

/** Builds a query for the latest row of each host with an arg-max aggregate such as MAX_BY. */
export function newestRowsBy(
  aggregate: string,
  table: string,
): (measures: readonly string[]) => string {
  return (measures) =>
    `SELECT hostname, MAX(time) AS newest, ${measures
      .map((name) => `${aggregate}(${name}, time) AS last_${name}`)
      .join(', ')} FROM ${table} GROUP BY hostname`;
}
