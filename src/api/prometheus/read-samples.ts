/**
 * Prometheus remote read gives Prometheus and Grafana the samples that remote write has stored:
 *
 *   POST /api/v1/read?db=database[/table]     protobuf, compressed by Snappy
 *
 * Each query of a request becomes a statement (read-statement.ts), whose rows are gathered into
 * series here.
 */
import { snappyCompress } from 'hyparquet-writer/src/snappy.js';
import { tableResource } from '../../base/caller.ts';
import { type ServiceError, validation } from '../../base/errors.ts';
import { REMOTE_READ_BODY_BYTES_MAX, REMOTE_READ_SAMPLES_MAX } from '../../base/limits/requests.ts';
import type { HttpPage, RequestHead } from '../../http/buffered-route.ts';
import { valuesOf } from '../../query/execute/api.ts';
import { destinationOf } from '../common/destination.ts';
import { NAME_LABEL, OTHER_LABELS } from '../common/metric-series.ts';
import type { RequestDeps } from '../common/protocol-endpoint.ts';
import { type ReadSeries, readQueries, readResponse } from './read-messages.ts';
import { type ReadQuery, readStatement } from './read-statement.ts';
import { decompressSnappy } from './snappy.ts';

/** The table of samples when a URL names only a database. */
export const TABLE_DEFAULT = 'prometheus';

/** A row of the statement: measure name, milliseconds, value, and labels. */
type SampleRow = readonly [string, bigint, number, ...(string | null)[]];

export async function readSamples(
  body: Uint8Array,
  { query }: RequestHead,
  context: RequestDeps,
): Promise<HttpPage> {
  const db = query.get('db');
  if (db === null) throw validation('The database is missing: db=database[/table].');
  const { database, table = TABLE_DEFAULT } = destinationOf(db, query);
  context.caller.require('timestream:Select', tableResource({ database, table }));
  context.catalog.database(database);
  if (context.catalog.findTable({ database, table })?.view !== undefined) {
    throw validation(`${database}.${table} is a view, and remote read needs a table.`);
  }
  const results: (readonly ReadSeries[])[] = [];
  let samplesLeft = REMOTE_READ_SAMPLES_MAX;
  for (const requested of readQueries(decompressSnappy(body, REMOTE_READ_BODY_BYTES_MAX))) {
    const found = await seriesOf(requested, { database, table, samplesLeft }, context);
    samplesLeft -= found.reduce((sum, { samples }) => sum + samples.length, 0);
    results.push(found);
  }
  return {
    status: 200,
    contentType: 'application/x-protobuf',
    headers: { 'Content-Encoding': 'snappy' },
    body: snappyCompress(readResponse(results)),
  };
}

async function seriesOf(
  query: ReadQuery,
  from: { readonly database: string; readonly table: string; readonly samplesLeft: number },
  context: RequestDeps,
): Promise<readonly ReadSeries[]> {
  const { database, table, samplesLeft } = from;
  const schema = context.catalog.findTable({ database, table })?.schema;
  const name = `"${database}"."${table}"`;
  const statement = schema && readStatement(query, { name, schema });
  if (statement === undefined) return [];
  const series = new Map<string, ReadSeries>();
  for await (const rows of pagesOf(statement.sql, samplesLeft, context)) {
    for (const [measure, time, value, ...labels] of rows) {
      const key = JSON.stringify([measure, ...labels]);
      let found = series.get(key);
      if (found === undefined) {
        found = { labels: labelsOf(measure, statement.labels, labels), samples: [] };
        series.set(key, found);
      }
      found.samples.push([time, value]);
    }
  }
  return [...series.values()];
}

/** Throws ValidationException if the rows exceed the limit. */
async function* pagesOf(
  sql: string,
  samplesLeft: number,
  { queries, caller, signal }: RequestDeps,
): AsyncGenerator<readonly SampleRow[]> {
  let nextToken: string | undefined;
  let count = 0;
  do {
    const page = await queries.query({
      sql,
      caller,
      nextToken,
      signal,
      encoding: 'values',
      insights: false,
      maxRows: undefined,
      clientToken: undefined,
    });
    const rows = valuesOf(page.rows) as readonly SampleRow[];
    page.release?.();
    nextToken = page.nextToken;
    count += rows.length;
    if (count > samplesLeft) {
      if (nextToken !== undefined) queries.cancel(page.queryId, caller);
      throw tooMany();
    }
    yield rows;
  } while (nextToken !== undefined);
}

function labelsOf(
  measure: string,
  names: readonly string[],
  values: readonly (string | null)[],
): ReadSeries['labels'] {
  const labels = new Map([[NAME_LABEL, measure]]);
  for (const [at, name] of names.entries()) {
    const value = values[at];
    if (value == null) continue;
    if (name !== OTHER_LABELS) labels.set(name, value);
    else
      for (const [other, text] of Object.entries(JSON.parse(value))) labels.set(other, `${text}`);
  }
  return [...labels];
}

function tooMany(): ServiceError {
  const text = `The request asks for more than ${REMOTE_READ_SAMPLES_MAX} samples.`;
  return validation(`${text} Ask for a shorter time or fewer series.`);
}
