/** Tests which requests a gateway sends to another member. The members do as a test says. */

import { once } from 'node:events';
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { gzipSync } from 'node:zlib';
import { pino } from 'pino';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { InProcessBus } from '../../../test/support/components/in-process-bus.ts';
import { PREPARED_PLAIN_CHARS_MAX, TRINO_STATEMENT_BYTES_MAX } from '../../base/limits/query.ts';
import { MemberChoice, Members } from '../../cluster/api.ts';
import { systemClock } from '../../host/clock.ts';
import type { MemberRole } from '../../host/config/config.ts';
import { createRegistry } from '../../host/metrics/metrics.ts';
import { Outgoing } from '../../host/network/outgoing.ts';
import { fencingTokensOf, firstAttemptMicros, gatewayIdOf } from '../../host/network/sent-again.ts';
import { systemTimers } from '../../host/timers.ts';
import { ApiServer } from '../../http/api-server.ts';
import { gatewayMetrics, wireMetrics } from '../../http/metrics.ts';
import { Gateway } from '../api.ts';

type Behaviour = (request: IncomingMessage, reply: ServerResponse) => void;

const cleanups: (() => unknown)[] = [];
afterEach(async () => {
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

/** Members in the zones a, b, c, and a gateway in a. */
function newCluster(...outcomes: readonly Behaviour[]) {
  return withRoles([], outcomes);
}

async function withRoles(roles: readonly MemberRole[], outcomes: readonly Behaviour[]) {
  const deps = { bus: new InProcessBus(systemTimers), clock: systemClock, timers: systemTimers };
  const choice = new MemberChoice({ post: expect.unreachable, ...deps, zone: 'a' });
  cleanups.push(() => choice.stop());
  const asked: string[] = [];
  const members = new Map<string, Members>();
  const urls: string[] = [];
  for (const [at, behave] of outcomes.entries()) {
    const zone = 'abc'[at]!;
    const server = createServer(async (incoming, reply) => {
      asked.push(zone);
      behave(incoming, reply);
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const self = { name: zone, zone, url, role: roles[at] };
    urls.push(url);
    members.set(zone, new Members({ ...deps, self, owned: () => new Map(), held: () => [] }));
    members.get(zone)?.started();
    cleanups.push(() => {
      members.get(zone)?.stop();
      server.close();
      server.closeAllConnections();
    });
  }
  const registry = createRegistry();
  const outgoing = new Outgoing();
  const metrics = gatewayMetrics(registry);
  const gateway = new Gateway({ ...deps, members: choice, outgoing, metrics });
  const apiServer = new ApiServer({
    routes: [{ handler: gateway }],
    connectionsMax: 100,
    logger: pino({ level: 'silent' }),
    metrics: wireMetrics(registry),
  });
  const port = await apiServer.listen(0, '127.0.0.1');
  cleanups.push(async () => {
    await apiServer.drain(AbortSignal.timeout(1));
    outgoing.close();
  });
  const others = new Set(urls.slice(0, -1));
  await expect.poll(() => choice.choose(others)?.isStarting).toBe(false);
  const url = `http://127.0.0.1:${port}`;
  const call = async (operation: string) => {
    const headers = { 'X-Amz-Target': `Timestream_20181101.${operation}` };
    const response = await fetch(url, { method: 'POST', body: '{}', headers });
    return { status: response.status, text: await response.text() };
  };
  return { url, asked, members, call };
}

const answers: Behaviour = (incoming, reply) => {
  incoming.resume().on('end', () => reply.end('done'));
};
const starts: Behaviour = (_, reply) => void reply.writeHead(503).end('starting');
const breaks: Behaviour = ({ socket }) => void socket.destroy();
const breaksWithinAnswer: Behaviour = (_, reply) => {
  reply.writeHead(200, { 'Content-Length': 100 });
  reply.write('half', () => reply.destroy());
};
const isSilent: Behaviour = () => {};

describe('a gateway', () => {
  it('passes on a long statement of a Trino client, and a long header of the response', async () => {
    const prepared = 'q'.repeat(PREPARED_PLAIN_CHARS_MAX);
    const { url } = await newCluster(async (incoming, reply) => {
      const { length } = Buffer.concat(await incoming.toArray());
      reply.writeHead(200, { 'X-Trino-Added-Prepare': prepared, 'X-Length': length }).end();
    });
    const sent = request(`${url}/v1/statement`, { method: 'POST', maxHeaderSize: 100_000 });
    const [response] = await once(sent.end(' '.repeat(TRINO_STATEMENT_BYTES_MAX)), 'response');
    expect((response as IncomingMessage).resume().headers).toMatchObject({
      'x-trino-added-prepare': prepared,
      'x-length': String(TRINO_STATEMENT_BYTES_MAX),
    });
  });

  it.each([
    ['with its own time', 'log v=1 5', {}, true],
    ['without a time', 'log v=1', {}, false],
    ['without a time, compressed', gzipSync('log v=1'), { 'Content-Encoding': 'gzip' }, false],
    ['that is marked as a retry', 'log v=1', { 'Retry-Attempt': '1' }, true],
  ])('knows whether a line %s repeats a failed write', async (_, body, headers, isRetry) => {
    const ids: (string | undefined)[] = [];
    const { url } = await newCluster((incoming, reply) => {
      ids.push(gatewayIdOf(fencingTokensOf(incoming.headers)));
      incoming.resume().on('end', () => reply.writeHead(ids.length < 3 ? 500 : 204).end());
    });
    for (const status of [500, 500, 204, 204]) {
      const response = await fetch(`${url}/write?db=iot`, { method: 'POST', body, headers });
      expect(response.status).toBe(status);
    }
    expect(ids.map((id) => id === ids[0])).toEqual([true, isRetry, isRetry, false]);
  });

  it('delivers the lines of a device that does not wait, each with a time of its own', async () => {
    const times: (number | undefined)[] = [];
    const { url } = await newCluster((incoming) => {
      const tokens = fencingTokensOf(incoming.headers);
      incoming.resume().on('end', () => times.push(firstAttemptMicros(tokens, Date.now())));
    });
    for (let device = 0; device < 50; device++) {
      const socket = connect(Number(new URL(url).port), '127.0.0.1');
      socket
        .end('POST /write?db=iot HTTP/1.1\r\nHost: a\r\nContent-Length: 7\r\n\r\nlog v=1')
        .resume();
    }
    await expect.poll(() => new Set(times).size).toBe(50);
  });

  it('passes on what the client sent, and what the member answered', async () => {
    const bodies: Buffer[] = [];
    const heads: IncomingMessage[] = [];
    const { url } = await newCluster((incoming, reply) => {
      heads.push(incoming);
      incoming.on('data', (piece) => bodies.push(piece));
      incoming.on('end', () => {
        reply.writeHead(419, 'Some Rejected', ['X-Own', 'a', 'X-own', 'b', 'Content-Length', '2']);
        reply.end(Buffer.from([0, 255]));
      });
    });
    const body = Buffer.from([31, 139, 0, 255, 10]);
    const headers = [
      'Host',
      'db.example:99',
      'x-ODD',
      ' é',
      'X-Odd',
      '2',
      'Content-Encoding',
      'gzip',
    ];
    const sent = request(`${url}/write?db=a%20b`, {
      method: 'POST',
      headers: [...headers, 'Transfer-Encoding', 'chunked'],
    });
    sent.write(body.subarray(0, 2));
    sent.end(body.subarray(2));
    const [reply] = (await once(sent, 'response')) as [IncomingMessage];
    const answered = Buffer.concat(await reply.toArray());
    const { method, url: path, rawHeaders } = heads[0]!;
    expect([method, path]).toEqual(['POST', '/write?db=a%20b']);
    expect(rawHeaders.slice(0, 8)).toEqual(headers.map((text) => text.trim()));
    expect(Buffer.concat(bodies)).toEqual(body);
    expect([reply.statusCode, reply.statusMessage]).toEqual([419, 'Some Rejected']);
    expect(reply.rawHeaders.slice(0, 4)).toEqual(['X-Own', 'a', 'X-own', 'b']);
    expect(answered).toEqual(Buffer.from([0, 255]));
  });

  it('does not forward requests for member-to-member routes', async () => {
    const { url, asked } = await newCluster(answers);
    const response = await fetch(`${url}/member/write?shards=1`, { method: 'POST', body: 'x' });
    expect([response.status, asked]).toEqual([404, []]);
  });

  it.each([
    ['is starting', starts],
    ['breaks off', breaks],
    ['breaks off within its answer', breaksWithinAnswer],
  ])('asks another member when one %s, and avoids that for a while', async (_, behave) => {
    const { call, asked } = await newCluster(behave, answers);
    expect(await call('WriteRecords')).toEqual({ status: 200, text: 'done' });
    expect(await call('Query')).toEqual({ status: 200, text: 'done' });
    expect(asked).toEqual(['a', 'b', 'b']);
  });

  it('asks another member when one is not heard of any more', async () => {
    const { call, asked, members } = await newCluster(isSilent, answers);
    const reply = call('Query');
    await expect.poll(() => asked).toEqual(['a']);
    members.get('a')?.stop();
    expect(await reply).toEqual({ status: 200, text: 'done' });
  });

  it('waits on when it hears nobody', async () => {
    const slow: Behaviour = (_, reply) => void setTimeout(() => reply.end('late'), 1500);
    const { call, asked, members } = await newCluster(slow);
    const reply = call('Query');
    await expect.poll(() => asked).toEqual(['a']);
    members.get('a')?.stop();
    expect(await reply).toEqual({ status: 200, text: 'late' });
    expect(asked).toEqual(['a']);
  });

  it('leaves it to the client to repeat what may not be done twice', async () => {
    const { call, asked } = await newCluster(breaks, answers);
    const { status, text } = await call('DeleteTable');
    expect([status, text]).toEqual([503, expect.stringContaining('may have been carried out')]);
    expect(asked).toEqual(['a']);
  });

  it('does not let one request end all members', async () => {
    const { call, asked } = await newCluster(breaks, breaks, breaks);
    expect((await call('Query')).status).toBe(503);
    expect(asked).toHaveLength(2);
  });

  it('says so when all are starting', async () => {
    const { call, asked } = await newCluster(starts, starts);
    expect(await call('CreateTable')).toEqual({ status: 503, text: 'starting' });
    expect(asked).toEqual(['a', 'b']);
  });

  it('brings a client that has hung up to the member that had its call', async () => {
    const { url, asked } = await newCluster(starts, isSilent, isSilent);
    const body = JSON.stringify({ ClientToken: 'x'.repeat(32) });
    for (const calls of [2, 3, 4, 5]) {
      const client = new AbortController();
      const response = fetch(url, { method: 'POST', body, signal: client.signal });
      await expect.poll(() => asked).toHaveLength(calls);
      client.abort();
      await expect(response).rejects.toThrow();
      // Clients wait before they repeat a request, too.
      await systemTimers.sleep(100);
    }
    expect(new Set(asked.slice(1)).size).toBe(1);
  });

  it('hangs up when the client does', async () => {
    const hungUp = vi.fn();
    const { url, asked } = await newCluster((_, reply) => void reply.on('close', hungUp), answers);
    const controller = new AbortController();
    const response = fetch(url, { signal: controller.signal });
    await expect.poll(() => asked).toEqual(['a']);
    controller.abort();
    await expect(response).rejects.toThrow();
    await expect.poll(() => hungUp).toHaveBeenCalled();
    expect(asked).toEqual(['a']);
  });
});

describe('a gateway that relays a streamed result', () => {
  /** Resolves when the client has the first bytes of a response that the member has not ended. */
  async function begin() {
    const replies: ServerResponse[] = [];
    const { url } = await newCluster(breaks, (_, reply) => {
      replies.push(reply);
      reply.write('first');
    });
    const response = await fetch(`${url}/v1/query`, { method: 'POST', body: 'SELECT 1' });
    const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
    expect((await reader.read()).value).toBe('first');
    return { reader, reply: replies[0]! };
  }

  it('passes on each page as it arrives', async () => {
    const { reader, reply } = await begin();
    reply.end('last');
    expect((await reader.read()).value).toBe('last');
    expect((await reader.read()).done).toBe(true);
  });

  it('breaks the connection if the member does', async () => {
    const { reader, reply } = await begin();
    reply.destroy();
    await expect(reader.read()).rejects.toThrow();
  });

  it('disconnects from the member if the client leaves', async () => {
    const { reader, reply } = await begin();
    await Promise.all([once(reply, 'close'), reader.cancel()]);
    expect(reply.writableEnded).toBe(false);
  });
});

describe('a gateway to members with roles', () => {
  const ROLES = ['ingest', 'query'] as const;

  it('prefers the right role to its own zone', async () => {
    const { call, asked } = await withRoles(ROLES, [answers, answers]);
    for (const operation of ['WriteRecords', 'Query', 'ListTables']) await call(operation);
    expect(asked).toEqual(['a', 'b', 'a']);
  });

  it('does not give ingest members the queries that query members reject', async () => {
    const overloaded: Behaviour = (_, reply) => void reply.writeHead(503).end('overloaded');
    const { call, asked } = await withRoles(ROLES, [answers, overloaded]);
    expect([await call('Query'), asked]).toEqual([{ status: 503, text: 'overloaded' }, ['b']]);
  });

  it('gives them the queries that no query member responds to', async () => {
    const { call, asked } = await withRoles(ROLES, [answers, breaks]);
    expect([await call('Query'), asked]).toEqual([{ status: 200, text: 'done' }, ['b', 'a']]);
  });
});
