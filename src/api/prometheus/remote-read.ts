/** Remote read returns the samples of a table under their stored names, with staleness markers. */
import { validation } from '../../base/errors.ts';
import { REMOTE_READ_BODY_BYTES_MAX } from '../../base/limits/requests.ts';
import type { HttpPage, RequestHead } from '../../http/buffered-route.ts';
import { valueTest } from '../../promql/api.ts';
import { destinationOf } from '../common/destination.ts';
import type { RequestDeps } from '../common/protocol-endpoint.ts';
import { readQueries } from './read-messages.ts';
import { readMetrics, requireReadable, TABLE_DEFAULT } from './read-metrics.ts';
import { decompressSnappy } from './snappy.ts';

export async function readSamples(
  body: Uint8Array,
  { query }: RequestHead,
  deps: RequestDeps,
): Promise<HttpPage> {
  const db = query.get('db');
  if (db === null) throw validation('The database is missing: db=database[/table].');
  const { database, table: name = TABLE_DEFAULT } = destinationOf(db, query);
  const table = { database, table: name };
  requireReadable(table, deps);
  const selections = readQueries(decompressSnappy(body, REMOTE_READ_BODY_BYTES_MAX));
  try {
    for (const { matchers } of selections) for (const matcher of matchers) valueTest(matcher);
  } catch (error) {
    throw validation((error as Error).message);
  }
  return {
    status: 200,
    contentType: 'application/x-protobuf',
    headers: { 'Content-Encoding': 'snappy' },
    body: await readMetrics({ table, selections, output: { kind: 'remote-read' } }, deps),
  };
}
