import { expect, test } from 'vitest';
import type { HttpRequest } from '../../http/messages.ts';
import { workloadOf } from './workload.ts';

const S3 = { authorization: 'AWS4-HMAC-SHA256 Credential=K/20260101/us-east-1/s3/aws4_request' };
const call = (name: string) => ({ 'x-amz-target': `Timestream_20181101.${name}` });

test.each([
  ['POST', '/', call('WriteRecords'), 'ingest'],
  ['POST', '/', call('LoadColumns'), 'ingest'],
  ['POST', '/', call('Query'), 'query'],
  ['POST', '/', call('ExecuteScheduledQuery'), 'query'],
  ['POST', '/', call('CreateTable'), undefined],
  ['POST', '/', call('NoSuchOperation'), undefined],
  ['POST', '/write?db=iot', {}, 'ingest'],
  ['POST', '/api/v2/write?bucket=iot', {}, 'ingest'],
  ['POST', '/api/v3/write_lp?db=iot', {}, 'ingest'],
  ['POST', '/api/v1/write', {}, 'ingest'],
  ['POST', '/api/v1/prom/write?db=iot', {}, 'ingest'],
  ['POST', '/v1/metrics', {}, 'ingest'],
  ['POST', '/v1/namespaces/iot/tables/heat/metrics', {}, 'query'],
  ['POST', '/api/v1/read', {}, 'query'],
  ['POST', '/api/v1/prom/read?db=iot', {}, 'query'],
  ['POST', '/v1/statement', {}, 'query'],
  ['GET', '/v1/statement?next=1', {}, 'query'],
  ['POST', '/v1/query', {}, 'query'],
  ['GET', '/v1/namespaces/iot/tables/heat', {}, 'query'],
  ['PUT', '/files/rows.csv', S3, 'ingest'],
  ['GET', '/write', S3, 'query'],
  ['GET', '/console', {}, undefined],
])('%s %s with %j is for %s members', (method, url, headers, workload) => {
  expect(workloadOf({ method, url, headers } as HttpRequest)).toBe(workload);
});
