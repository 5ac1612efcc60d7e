import { serialize } from 'node:v8';
import { expect, test } from 'vitest';
import { compressed, readRequestOf } from '../../../test/support/messages.ts';
import { newCatalog, OWNER } from '../../../test/support/new-catalog.ts';
import { NO_QUERIES } from '../../../test/support/no-queries.ts';
import { REMOTE_READ_SAMPLES_MAX } from '../../base/limits/requests.ts';
import type { QueryService } from '../../query/execute/api.ts';
import type { RequestDeps } from '../common/protocol-endpoint.ts';
import { readSamples } from './read-samples.ts';
import { readStatement } from './read-statement.ts';

test('a metric is told from another one that has the same measure name', async () => {
  const { catalog } = await newCatalog();
  await catalog.own.createDatabase({ name: 'metrics', region: 'us-east-1' });
  const { id } = await catalog.own.createTable({ database: 'metrics', table: 'prometheus' });
  const measures = [{ name: 'a.b', type: 'double', dimensions: ['__name__'] }] as const;
  await catalog.extendSchema(id, { measures, attributes: [] });
  const { schema } = catalog.own.table({ database: 'metrics', table: 'prometheus' });
  const sqlFor = (value: string) =>
    readStatement(
      { fromMs: 0n, toMs: 1n, matchers: [{ match: '=', name: '__name__', value }] },
      { name: 't', schema },
    )?.sql;
  expect(sqlFor('a:b')).toMatch(/AND "__name__" = 'a:b'$/);
  expect(sqlFor('a.b')).toMatch(/AND coalesce\("__name__", 'a\.b'\) = 'a\.b'$/);
});

test('a request for too many samples leaves no query behind', async () => {
  const { catalog } = await newCatalog();
  await catalog.own.createDatabase({ name: 'metrics', region: 'us-east-1' });
  const { id } = await catalog.own.createTable({ database: 'metrics', table: 'prometheus' });
  await catalog.extendSchema(id, {
    measures: [{ name: 'load', type: 'double', dimensions: ['host'] }],
    attributes: [],
  });
  const open = new Set<string>();
  const queries: QueryService = {
    ...NO_QUERIES,
    async query() {
      open.add('q1');
      return {
        queryId: 'q1',
        columns: [],
        nextToken: 'more',
        rows: serialize(new Array(REMOTE_READ_SAMPLES_MAX + 1)),
        progressPercentage: 100,
        bytesScanned: 0,
      };
    },
    cancel: (queryId) => `${open.delete(queryId)}`,
  };
  const parts = { catalog: catalog.own, queries, caller: OWNER } as unknown as RequestDeps;
  const head = { query: new URLSearchParams('db=metrics'), headers: {} };
  const body = compressed(readRequestOf(0n, 1n, []));
  await expect(readSamples(body, head, parts)).rejects.toThrow('more than 5000000 samples');
  expect(open).toEqual(new Set());
});
