import { expect, test } from 'vitest';
import type { HttpRequest } from '../../http/messages.ts';
import { namedTableOf } from './named-table.ts';

function guess(operation: string, body: string) {
  const authorization =
    'AWS4-HMAC-SHA256 Credential=KEY/20260101/us-east-1/timestream/aws4_request';
  const headers = { 'x-amz-target': `Timestream_20181101.${operation}`, authorization };
  return namedTableOf({ headers } as unknown as HttpRequest, Buffer.from(body));
}

const HEAT = { accessKeyId: 'KEY', database: 'iot', table: 'heat' };

test.each([
  ['WriteRecords', '{"DatabaseName":"iot","TableName":"heat","Records":[]}'],
  ['WriteRecords', '{"TableName": "heat", "Records": [], "DatabaseName" : "iot"}'],
  ['Query', JSON.stringify({ QueryString: 'SELECT * FROM (SELECT 1\nfrom\n  iot.heat)' })],
  ['Query', JSON.stringify({ QueryString: 'SELECT * FROM "iot"."heat"' })],
  ['Query', String.raw`{"QueryString":"SELECT * FROM \u0022iot\u0022.heat"}`],
])('the table of %s %s is found', (operation, body) => {
  expect(guess(operation, body)).toEqual(HEAT);
});

test.each([
  ['WriteRecords', '{"DatabaseName":"iot"}'],
  ['Query', '{"QueryString":"SELECT 1"}'],
  ['CreateTable', '{"DatabaseName":"iot","TableName":"heat"}'],
])('%s %s has no table to route by', (operation, body) => {
  expect(guess(operation, body)).toBeUndefined();
});
