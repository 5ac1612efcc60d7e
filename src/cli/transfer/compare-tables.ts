/**
 * Compares a table with its copy by running one query on both: row count, time range, the value
 * count of each column, and the sum of each numeric column.
 */
import type { TimestreamQueryClient } from '@aws-sdk/client-timestream-query';
import { quotedName } from '../../base/text/sql-quotes.ts';
import type { TableName } from '../demo/write.ts';
import type { ExportManifest } from './export-manifest.ts';
import { timeLiteral } from './export-slices.ts';
import { rowsOf } from './target-table.ts';

export interface Comparison {
  /** Rows on both sides. */
  readonly source: number;
  readonly target: number;
  /** The names of the aggregates that differ. */
  readonly differences: readonly string[];
}

/** Sums of doubles depend on their order in the last digits. */
const SUM_TOLERANCE = 1e-9;

/** Only rows of the span that was copied count, as new ones may have come since. */
export async function compareTables(
  name: TableName,
  { mapping, files }: ExportManifest,
  sides: {
    readonly source: TimestreamQueryClient;
    readonly target: TimestreamQueryClient;
    /** The name of the copy, if it has another one. */
    readonly targetName?: TableName;
  },
): Promise<Comparison> {
  const [first, last] = [files[0]?.from, files.at(-1)?.until];
  if (first === undefined || last === undefined) return { source: 0, target: 0, differences: [] };
  const measures = Object.entries(mapping?.measures ?? {});
  const aggregates = [
    ['rows', 'count(*)'] as const,
    ['first time', 'min(time)'] as const,
    ['last time', 'max(time)'] as const,
    ...Object.keys(mapping?.dimensions ?? {}).map(
      (name) => [`values of ${name}`, `count(${quotedName(name)})`] as const,
    ),
    ...measures.map(([name]) => [`values of ${name}`, `count(${quotedName(name)})`] as const),
    ...measures
      .filter(([, { type }]) => type === 'double' || type === 'bigint')
      .map(([name]) => [`sum of ${name}`, `sum(CAST(${quotedName(name)} AS double))`] as const),
  ];
  const sqlOf = (name: TableName): string =>
    `SELECT ${aggregates.map(([, expression]) => expression).join(', ')} ` +
    `FROM ${quotedName(name.database)}.${quotedName(name.table)} ` +
    `WHERE time >= ${timeLiteral(BigInt(first))} AND time < ${timeLiteral(BigInt(last))}`;
  const [[source = []], [target = []]] = await Promise.all([
    rowsOf(sides.source, sqlOf(name)),
    rowsOf(sides.target, sqlOf(sides.targetName ?? name)),
  ]);
  const differences = aggregates.flatMap(([what], at) =>
    isSame(source[at] ?? '', target[at] ?? '', what.startsWith('sum')) ? [] : [what],
  );
  return { source: Number(source[0]), target: Number(target[0]), differences };
}

function isSame(one: string, other: string, isSum: boolean): boolean {
  if (one === other) return true;
  const [a, b] = [Number(one), Number(other)];
  return isSum && Math.abs(a - b) <= SUM_TOLERANCE * Math.max(Math.abs(a), Math.abs(b));
}
