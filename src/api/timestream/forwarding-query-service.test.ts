import { expect, test } from 'vitest';
import { OWNER } from '../../../test/support/components/new-catalog.ts';
import { NO_QUERIES } from '../../../test/support/components/no-queries.ts';
import type { Peers } from '../../cluster/api.ts';
import { forwardingQueryService } from './forwarding-query-service.ts';

const NAME = ',"Rows":[';

test.each([
  ['the first release', undefined, '{"Data":[{"ScalarValue":"9223372036854775807"}]}'],
  ['this release', 'trino', '[9223372036854775807]'],
])('a Trino client gets its rows from a member of %s', async (_, RowEncoding, rows) => {
  const head = JSON.stringify({
    QueryId: 'Q',
    RowEncoding,
    QueryStatus: { ProgressPercentage: 100, CumulativeBytesScanned: 0 },
    ColumnInfo: [{ Name: NAME, Type: { ScalarType: 'BIGINT' } }],
  });
  const call = async () => Buffer.from(`${head.slice(0, -1)},"Rows":[${rows}]}`);
  const peers = { memberOf: () => 'other', call } as unknown as Peers;
  const page = await forwardingQueryService(NO_QUERIES, peers, 'us-east-1').query({
    sql: '',
    caller: OWNER,
    nextToken: 'token',
    encoding: 'trino',
    maxRows: undefined,
    clientToken: undefined,
    insights: false,
    signal: () => new AbortController().signal,
  });
  expect(page.columns).toEqual([{ name: NAME, type: { kind: 'bigint' } }]);
  expect(`${Buffer.from(page.rows)}`).toBe('[9223372036854775807]');
});
