import { expect, test } from 'vitest';
import { accessOf } from '../../../test/support/components/access-of.ts';
import { newIngest } from '../../../test/support/components/new-ingest.ts';
import { NO_AUDIT_LOG } from '../../../test/support/components/no-audit-log.ts';
import { NO_QUERIES, NO_RULES } from '../../../test/support/components/no-queries.ts';
import type { AccessKey } from '../../host/credentials.ts';
import { createRegistry } from '../../host/metrics/metrics.ts';
import { endpointMetrics } from '../common/metrics.ts';
import { ProtocolEndpoints } from '../common/protocol-endpoints.ts';

async function newQuestions(keys?: readonly AccessKey[]) {
  const world = await newIngest();
  const metrics = endpointMetrics(createRegistry());
  const protocols = new ProtocolEndpoints({ access: accessOf(keys), metrics });
  protocols.open({
    ...world,
    queries: NO_QUERIES,
    rules: NO_RULES,
    auditLog: NO_AUDIT_LOG,
    region: 'us-east-1',
  });
  const ask = async (url: string, form = '') => {
    const [path, query] = url.split('?');
    const method = form === '' ? 'GET' : 'POST';
    const route = protocols.routes.find((each) => each.path === path && each.method === method)!;
    const head = { query: new URLSearchParams(query), headers: {} };
    const signal = () => new AbortController().signal;
    const answer = async () => {
      try {
        return await route.handle(Buffer.from(form), head, signal);
      } catch (error) {
        return route.formatError!(error, head);
      }
    };
    const { status, body, headers } = (await route.admit?.(head)) ?? (await answer());
    return { status, headers, body: body === '' ? undefined : JSON.parse(String(body)) };
  };
  return { ...world, ask };
}

const DONE = { statement_id: 0 };

test('/ping names the version whose protocol is spoken', async () => {
  const { ask } = await newQuestions();
  const headers = { 'X-Influxdb-Version': '1.8.10' };
  expect(await ask('/ping')).toMatchObject({ status: 204, headers });
  expect(await ask('/ping?verbose=true')).toMatchObject({
    status: 200,
    headers,
    body: { version: '1.8.10' },
  });
});

test('a database is made by a statement, as a form or in the URL, and listed', async () => {
  const { ask } = await newQuestions();
  const statement = encodeURIComponent('CREATE DATABASE "plant 1"; create database plant.2 ;');
  expect(await ask('/query', 'q=CREATE+DATABASE+%22telegraf%22')).toMatchObject({
    status: 200,
    body: { results: [DONE] },
  });
  expect(await ask(`/query?q=${statement}`)).toMatchObject({
    status: 200,
    body: { results: [{ error: expect.stringContaining('plant 1') }, { statement_id: 1 }] },
  });
  const again = 'q=CREATE DATABASE "telegraf" WITH DURATION 30d NAME "a"';
  expect((await ask('/query', again)).body).toEqual({ results: [DONE] });
  expect((await ask('/query?q=SHOW%20DATABASES')).body.results).toEqual([
    {
      ...DONE,
      series: [
        { name: 'databases', columns: ['name'], values: [['iot'], ['plant.2'], ['telegraf']] },
      ],
    },
  ]);
});

test('other statements are refused, and so is who has no key', async () => {
  const { ask } = await newQuestions();
  const answer = await ask('/query?q=SELECT+*+FROM+cpu');
  expect(answer).toMatchObject({ status: 400, body: { error: expect.stringContaining('cpu') } });
  const locked = await newQuestions([{ accessKeyId: 'a', secretAccessKey: 'b' }]);
  expect((await locked.ask('/query?q=SHOW+DATABASES')).status).toBe(401);
  expect((await locked.ask('/query?q=SHOW+DATABASES&u=a&p=b')).status).toBe(200);
});
