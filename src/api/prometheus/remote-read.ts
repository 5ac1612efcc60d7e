/** Remote read returns the samples of a table under their stored names, with staleness markers. */

import { validation } from '../../base/errors.ts';
import { REMOTE_READ_BODY_BYTES_MAX } from '../../base/limits/requests.ts';
import type { TableName } from '../../catalog/api.ts';
import type { HttpPage, RequestHead } from '../../http/buffered-route.ts';
import { valueTest } from '../../promql/api.ts';
import { readMetrics } from '../../statements/api.ts';
import type { RequestDeps } from '../common/protocol-endpoint.ts';
import { Parameters } from './query-parameters.ts';
import { requireReadable } from './read-access.ts';
import { readQueries } from './read-messages.ts';
import { decompressSnappy } from './snappy.ts';

export async function readSamples(
  body: Uint8Array,
  head: RequestHead,
  name: TableName,
  deps: RequestDeps,
): Promise<HttpPage> {
  const table = { database: name.database, table: name.table };
  requireReadable(table, deps);
  const selections = readQueries(decompressSnappy(body, REMOTE_READ_BODY_BYTES_MAX));
  try {
    for (const { matchers } of selections) for (const matcher of matchers) valueTest(matcher);
  } catch (error) {
    throw validation((error as Error).message);
  }
  const chosen = new Parameters(new Uint8Array(), head).binMsMax();
  const output = { kind: 'remote-read', acceptsThinned: chosen !== undefined } as const;
  return {
    status: 200,
    contentType: 'application/x-protobuf',
    headers: { 'Content-Encoding': 'snappy' },
    body: await readMetrics({ table, selections, output, binMsMax: chosen ?? Infinity }, deps),
  };
}
