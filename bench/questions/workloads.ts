/** Generates the workload for each kind of table. */
import { type Column, stringType } from '../lib/peers/clickhouse.ts';
import type { Random } from '../lib/random.ts';
import { randomEventQueries } from './event-queries.ts';
import { EVENT_COLUMNS, eventLines, randomEventTable } from './event-table.ts';
import { randomMetricQuery } from './metric-queries.ts';
import { type Measure, metricLines, randomMetricTable } from './metric-table.ts';
import type { Workload } from './workload.ts';

interface Size {
  readonly rows: number;
  readonly queries: number;
  readonly untilMs: number;
}

const CLICKHOUSE_TYPES = {
  double: 'Float64',
  bigint: 'Int64',
  varchar: 'String',
  boolean: 'Bool',
} as const;

/** ClickHouse's manual advises against Nullable for a column that has a value in every row. */
function columnOf({ name, type, form, share }: Measure): Column {
  const values = share < 1 ? `Nullable(${CLICKHOUSE_TYPES[type]})` : CLICKHOUSE_TYPES[type];
  return {
    name,
    type: type === 'varchar' ? `LowCardinality(${values})` : values,
    isSequence: type === 'bigint' && form === 'level' && share === 1,
  };
}

export function metricWorkload(random: Random, { rows, queries, untilMs }: Size): Workload {
  const table = randomMetricTable(random, rows, untilMs);
  const columns = [
    ...table.dimensions.map(({ name, values }) => ({ name, type: stringType(values) })),
    ...table.measures.map(columnOf),
  ];
  return {
    table,
    queries: Array.from({ length: queries }, () => randomMetricQuery(random, table)),
    lines: (phase) => metricLines(table, phase),
    clickHouse: { columns, orderBy: 'device, time' },
  };
}

export function eventWorkload(random: Random, { rows, queries, untilMs }: Size): Workload {
  const table = randomEventTable(random, rows, untilMs);
  return {
    table,
    queries: randomEventQueries(random, table, queries),
    lines: (phase) => eventLines(table, phase),
    clickHouse: { columns: EVENT_COLUMNS, orderBy: 'service, time' },
  };
}
