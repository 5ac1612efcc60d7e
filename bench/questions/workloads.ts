/** Generates the workload for each kind of table. */
import type { Random } from '../lib/random.ts';
import { randomEventQueries } from './event-queries.ts';
import { EVENT_COLUMNS, eventLines, randomEventTable } from './event-table.ts';
import { randomMetricQuery } from './metric-queries.ts';
import { metricLines, randomMetricTable } from './metric-table.ts';
import type { Workload } from './workload.ts';

interface Size {
  readonly rows: number;
  readonly queries: number;
  readonly untilMs: number;
}

const CLICKHOUSE_TYPES = {
  double: 'Nullable(Float64)',
  bigint: 'Nullable(Int64)',
  varchar: 'LowCardinality(Nullable(String))',
  boolean: 'Nullable(Bool)',
} as const;

export function metricWorkload(random: Random, { rows, queries, untilMs }: Size): Workload {
  const table = randomMetricTable(random, rows, untilMs);
  const columns = [
    ...table.dimensions.map(({ name }) => `${name} LowCardinality(String)`),
    ...table.measures.map(({ name, type }) => `${name} ${CLICKHOUSE_TYPES[type]}`),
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
