import { expect, it } from 'vitest';
import { isIdempotent } from './idempotency.ts';

const post = (operation: string) => ({
  method: 'POST',
  url: '/',
  headers: { 'x-amz-target': `Timestream_20181101.${operation}` },
});

it.each([
  'WriteRecords',
  'Query',
  'PrepareQuery',
  'CancelQuery',
  'DescribeEndpoints',
  'ListTables',
  'UpdateTable',
  'UpdateAccountSettings',
  'TagResource',
  'UntagResource',
])('%s may be carried out twice', (operation) => {
  expect(isIdempotent(post(operation))).toBe(true);
});

it.each([
  'CreateTable',
  'CreateDatabase',
  'DeleteTable',
  'DeleteDatabase',
  'ExecuteScheduledQuery',
  'QueryAndDelete',
  '',
])('%s may not', (operation) => {
  expect(isIdempotent(post(operation))).toBe(false);
});

it('other protocols may write and read again, and do nothing else twice', () => {
  const may = (method: string, url: string) => isIdempotent({ method, url, headers: {} });
  expect(may('GET', '/console')).toBe(true);
  for (const path of ['/write', '/query', '/api/v2/write?bucket=a', '/v1/statement']) {
    expect(may('POST', path)).toBe(true);
  }
  expect(may('POST', '/v1/metrics')).toBe(true);
  expect(may('POST', '/api/v1/read?db=a')).toBe(true);
  expect(may('POST', '/clock/advance')).toBe(false);
  expect(may('POST', '/clock/advance?then=/write')).toBe(false);
  expect(may('DELETE', '/write')).toBe(false);
  expect(may('POST', '/bucket/write?uploads')).toBe(false);
});

it('an UPDATE without a ClientToken, as it may add to a value, is not repeated', () => {
  const may = (request: object) =>
    isIdempotent(post('Query'), Buffer.from(JSON.stringify(request)));
  const QueryString = 'update a.b SET x = x + 1 WHERE true';
  expect(may({ QueryString })).toBe(false);
  expect(may({ QueryString, ClientToken: 'c'.repeat(32) })).toBe(true);
  expect(may({ QueryString: 'DELETE FROM a.b WHERE true' })).toBe(true);
});
