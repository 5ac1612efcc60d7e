/** Tests which endpoint gets a request that more than one of them could match. */
import type { IncomingMessage } from 'node:http';
import { expect, test } from 'vitest';
import type { BufferedRoute } from '../../http/buffered-route.ts';
import type { Method } from '../../http/route.ts';
import { Router } from '../../http/router.ts';
import {
  discoveryRouteTable,
  type Endpoints,
  gatewayRouteTable,
  memberRouteTable,
  workerRouteTable,
} from './routes.ts';

const handler = (operation: string) => ({ operation, serve: async () => undefined });
const at = (method: Method, path: string): readonly BufferedRoute[] => [
  { method, path, handle: () => ({ status: 200, contentType: '', body: '' }) },
];

const ENDPOINTS: Endpoints = {
  timestream: handler('timestream'),
  s3: handler('s3'),
  sts: handler('sts'),
  iam: handler('iam'),
  proxy: handler('proxy'),
  monitoring: at('GET', '/health'),
  console: at('GET', '/'),
  results: [],
  protocols: at('POST', '/write'),
  iceberg: at('GET', '/v1/namespaces/{database}'),
  cluster: at('POST', '/member/fragments'),
  manualClock: [],
};

const TABLES = {
  member: memberRouteTable(ENDPOINTS, { isAuthenticated: true }),
  'member with --auth none': memberRouteTable(ENDPOINTS, { isAuthenticated: false }),
  gateway: gatewayRouteTable(ENDPOINTS),
  worker: workerRouteTable(ENDPOINTS),
  'discovery server': discoveryRouteTable(ENDPOINTS),
};

const credential = (service: string) => `any/20260101/us-east-1/${service}/aws4_request`;
const signed = (service: string) => ({ authorization: `Credential=${credential(service)}` });
const presigned = (service: string) => `X-Amz-Credential=${credential(service)}`;
const TARGET = { 'x-amz-target': 'Timestream_20181101.Query' };
const SDK = { ...TARGET, ...signed('timestream') };
const FORM = { 'content-type': 'multipart/form-data; boundary=x' };

test.each<[keyof typeof TABLES, string, object, string]>([
  ['member', 'POST /', SDK, 'timestream'],
  ['member', 'POST /', TARGET, 'timestream'],
  ['member', `POST /?X-Amz-Target=a.b&${presigned('timestream')}`, {}, 'timestream'],
  ['member', 'POST /', { ...SDK, ...FORM }, 'timestream'],
  ['member', 'POST /', { ...TARGET, ...FORM }, 's3'],
  ['member', 'POST /', { ...TARGET, ...signed('s3') }, 's3'],
  ['member', 'POST /', { ...TARGET, ...signed('iam') }, 'iam'],
  ['member', 'POST /', signed('sts'), 'sts'],
  ['member', 'POST /', signed('timestream'), '404'],
  ['member', `GET /?${presigned('sts')}`, {}, 'sts'],
  ['member', `GET /?${presigned('sts')}`, SDK, 'path'],
  ['member', 'GET /health', signed('s3'), 's3'],
  ['member', `GET /health?${presigned('s3')}`, {}, 's3'],
  ['member', `GET /health?${presigned('s3')}`, SDK, 'path'],
  ['member', 'GET /health', signed('iam'), 'path'],
  ['member', 'POST /write', FORM, 's3'],
  ['member', 'POST /write', SDK, 'path'],
  ['member', 'GET /bucket/file', {}, '404'],
  ['member with --auth none', 'GET /bucket/file', {}, 's3'],
  ['member with --auth none', 'GET /bucket/file', TARGET, '404'],
  ['member with --auth none', 'POST /bucket/file', {}, '404'],
  ['member with --auth none', 'GET /health', {}, 'path'],
  ['member with --auth none', 'PUT /health', {}, '404'],
  ['member with --auth none', 'PUT /v1/namespaces/plant', {}, '404'],
  ['gateway', 'GET /health', signed('s3'), 'path'],
  ['gateway', 'POST /health', {}, 'proxy'],
  ['gateway', 'POST /', SDK, 'proxy'],
  ['gateway', 'POST /v1/metrics', {}, 'proxy'],
  ['gateway', 'GET /', {}, 'proxy'],
  ['worker', 'POST /member/fragments', {}, 'path'],
  ['worker', 'POST /', SDK, 'timestream'],
  ['worker', 'POST /write', {}, '404'],
  ['discovery server', 'POST /', { ...TARGET, ...signed('s3') }, 'timestream'],
  ['discovery server', 'GET /health', {}, 'path'],
  ['discovery server', 'GET /', {}, '404'],
])('a %s routes %s with %j to %s', (kind, line, headers, expected) => {
  const [method, url] = line.split(' ');
  const found = new Router(TABLES[kind]).find({ method, url, headers } as IncomingMessage);
  expect(found === undefined ? '404' : (found.operation ?? 'path')).toBe(expected);
});
