/** A gateway resends a write whose response was lost after a real server had stored it. */
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { Gateway } from '../../../src/api/api.ts';
import { systemClock } from '../../../src/host/clock.ts';
import { Outgoing } from '../../../src/host/network/outgoing.ts';
import { systemTimers } from '../../../src/host/timers.ts';
import { startTessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';

function writeVia(urls: readonly string[], line: string, aheadMs = 0) {
  const choose = (tried: Set<string>) => ({ url: urls.find((url) => !tried.has(url)) });
  const gateway = new Gateway({
    members: { choose, begin: () => () => {}, avoid() {} } as never,
    clock: { ...systemClock, nowMs: () => Date.now() + aheadMs },
    timers: systemTimers,
    outgoing: new Outgoing(),
    metrics: { requested: { inc() {} } } as never,
  });
  const rawHeaders = ['Host', 'localhost', 'Content-Length', `${line.length}`];
  const head = {
    method: 'POST',
    url: '/api/v2/write?bucket=live',
    headers: {},
    rawHeaders,
    socket: {},
  };
  return gateway.forward({
    request: head as never,
    body: Buffer.from(line),
    signal: new AbortController().signal,
  });
}

test('a line without a time is appended once, and never at the time of a wrong clock', async () => {
  const server = await startTessera({ args: ['--auth', 'none'] });
  onTestFinished(() => server.dispose());
  const sql = (text: string) => rowsOf(server.query, text);
  await sql('CREATE SCHEMA live');
  await sql(
    'CREATE TABLE live.log (time timestamp, host varchar, v double) WITH (append_only = true)',
  );
  const lossy = createServer((incoming, response) => {
    const { method, headers, url } = incoming;
    incoming.pipe(request(server.url + url, { method, headers }, () => response.destroy()));
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void lossy.close());
  await once(lossy, 'listening');
  const lossyUrl = `http://127.0.0.1:${(lossy.address() as AddressInfo).port}`;

  expect((await writeVia([lossyUrl, server.url], 'log,host=a v=1')).status).toBe(204);
  expect((await writeVia([server.url], 'log,host=b v=1', -3_600_000)).status).toBe(204);
  expect(await sql('SELECT host FROM live.log WHERE time > ago(30m) ORDER BY host')).toEqual([
    ['a'],
    ['b'],
  ]);
});
