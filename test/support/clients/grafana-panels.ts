/**
 * Runs the panels of the dashboards in deploy/grafana, and checks their results against the rules
 * of Grafana's Timestream plugin. The plugin splits rows into one line for each combination of
 * strings only if the query has the format Time Series, and only if the times ascend.
 */
import { readFileSync } from 'node:fs';
import { QueryCommand, type TimestreamQueryClient } from '@aws-sdk/client-timestream-query';
import { expect } from 'vitest';
import { expandMacros } from '../../../console/query/macros.ts';

export interface Panel {
  readonly title: string;
  readonly type: string;
  readonly targets: readonly [Target];
}

interface Target {
  readonly rawQuery: string;
  readonly database: string;
  readonly table: string;
  readonly format?: number;
  /** Without it, each page of the result is converted by itself. */
  readonly waitForResult?: boolean;
}

const TIME_SERIES_FORMAT = 1;

export function panelsOf(dashboard: string): readonly Panel[] {
  return JSON.parse(readFileSync(`deploy/grafana/${dashboard}.json`, 'utf8')).panels;
}

/** Returns the number of lines in a graph of the last 15 minutes, or of rows in a table. */
export async function drawPanel(client: TimestreamQueryClient, panel: Panel): Promise<number> {
  const [{ rawQuery, database, table, format, waitForResult }] = panel.targets;
  const toMs = Date.now() + 1000;
  const { sql } = expandMacros(rawQuery, {
    fromMs: toMs - 900_000,
    toMs,
    intervalMs: 10_000,
    database: database.replaceAll('"', ''),
    table: table.replaceAll('"', ''),
  });
  const { ColumnInfo = [], Rows = [] } = await client.send(new QueryCommand({ QueryString: sql }));
  if (panel.type !== 'timeseries') return Rows.length;

  expect(format, panel.title).toBe(TIME_SERIES_FORMAT);
  expect(waitForResult, panel.title).toBe(true);
  const types = ColumnInfo.map(({ Type }) => Type?.ScalarType);
  expect(types.join(' '), panel.title).toMatch(/^TIMESTAMP( VARCHAR)*( DOUBLE| BIGINT)+$/);
  expect(sql, panel.title).toMatch(/ORDER BY time$/);
  const rows = Rows.map(({ Data = [] }) => Data.map(({ ScalarValue }) => ScalarValue));
  const labels = rows.map((row) => row.filter((_, at) => types[at] === 'VARCHAR').join());
  const points = rows.map(([time], at) => `${time} ${labels[at]}`);
  expect(new Set(points).size, `${panel.title} has one point per time and line`).toBe(rows.length);
  const values = types.filter((type) => type === 'DOUBLE' || type === 'BIGINT');
  return new Set(labels).size * values.length;
}
