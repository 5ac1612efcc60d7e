import { randomUUID } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { compressed, request2Of, requestOf } from '../../../test/support/clients/messages.ts';
import { exportOf, gauge } from '../../../test/support/clients/otlp.ts';
import { accessOf } from '../../../test/support/components/access-of.ts';
import { newIngest } from '../../../test/support/components/new-ingest.ts';
import { NO_AUDIT_LOG } from '../../../test/support/components/no-audit-log.ts';
import { NO_QUERIES, NO_RULES } from '../../../test/support/components/no-queries.ts';
import { ServiceError } from '../../base/errors.ts';
import { systemClock } from '../../host/clock.ts';
import { createRegistry } from '../../host/metrics/metrics.ts';
import { FENCING_TOKENS } from '../../host/network/sent-again.ts';
import { systemTimers } from '../../host/timers.ts';
import { endpointMetrics } from './metrics.ts';
import { ProtocolEndpoints } from './protocol-endpoints.ts';

interface Answer {
  readonly status: number;
  readonly body: string;
  readonly headers: Readonly<Record<string, string>> | undefined;
}

async function newDoors() {
  const world = await newIngest();
  const registry = createRegistry();
  const protocols = new ProtocolEndpoints({
    access: accessOf(),
    metrics: endpointMetrics(registry),
  });
  const open = () =>
    protocols.open({
      ...world,
      queries: NO_QUERIES,
      rules: NO_RULES,
      auditLog: NO_AUDIT_LOG,
      region: 'us-east-1',
    });
  const post = async (
    url: string,
    body: Uint8Array | string,
    headers: Record<string, string> = {},
    signal = new AbortController().signal,
  ): Promise<Answer> => {
    const [path, query] = url.split('?');
    const route = protocols.routes.find((each) => each.path === path)!;
    const head = { query: new URLSearchParams(query), headers };
    const page = (await route.admit?.(head)) ?? (await handled());
    return { status: page.status, body: String(page.body), headers: page.headers };

    async function handled() {
      try {
        return await route.handle(Buffer.from(body), head, () => signal);
      } catch (error) {
        return route.formatError!(error, head);
      }
    }
  };
  return { ...world, registry, open, post };
}

async function opened() {
  const world = await newDoors();
  world.open();
  return world;
}

const nowS = (world: { clock: { nowMs(): number } }) => Math.floor(world.clock.nowMs() / 1000);

describe('line protocol', () => {
  test('goes into one table, whose name stands behind that of the database', async () => {
    const world = await opened();
    const body = `cpu,host=a usage=1.5,cores=4i ${nowS(world)}`;
    const answer = await world.post('/api/v2/write?bucket=iot/sensors&precision=s', body);
    expect(answer).toMatchObject({ status: 204, body: '' });
    expect(world.rows()).toEqual([
      {
        host: 'a',
        measure_name: 'cpu',
        time: BigInt(nowS(world)) * 10n ** 9n,
        version: 0n,
        usage: 1.5,
        cores: 4n,
      },
    ]);
  });

  test('goes into tables of its measurements, which are made with late records taken', async () => {
    const world = await opened();
    const answer = await world.post('/write?db=iot&rp=autogen', 'cpu,h=a v=1\nmem,h=a v=1\n');
    expect(answer.status).toBe(204);
    for (const table of ['cpu', 'mem']) {
      const made = world.catalog.own.table({ database: 'iot', table });
      expect(made.magneticWrites.enabled).toBe(true);
    }
  });

  test('makes only what `create` lets it make', async () => {
    const world = await opened();
    const missing = await world.post('/api/v2/write?bucket=other', 'cpu v=1');
    expect(missing).toMatchObject({
      status: 404,
      body: '{"code":"not found","message":"database not found: \\"other\\""}\n',
    });
    expect(await world.post('/write?db=other', 'cpu v=1')).toMatchObject({
      status: 404,
      body: '{"error":"database not found: \\"other\\""}\n',
    });
    expect((await world.post('/write?db=other&create=all', 'cpu v=1')).status).toBe(204);
    const refused = await world.post('/write?db=iot&create=none', 'cpu v=1');
    expect(refused.status).toBe(400);
    expect(refused.body).toContain('The table cpu does not exist.');
    expect((await world.post('/write?db=iot&create=yes', 'cpu v=1')).status).toBe(400);
  });

  test('stores the good lines and tells of the others by number', async () => {
    const world = await opened();
    const at = nowS(world);
    const lines = [
      `m,host=a v=1 ${at}`,
      'broken',
      `m,host=a v=2 ${at}`,
      `m,host=b v=1i ${at}`,
      `m,host=c v=1 ${at - 10 * 3600}`,
      `m,host=d v=1 ${at}`,
    ].join('\n');
    const answer = await world.post('/api/v2/write?bucket=iot/sensors&precision=s', lines);
    expect(answer.status).toBe(400);
    const body = JSON.parse(answer.body);
    expect(body).toMatchObject({ code: 'invalid', line: 2 });
    expect(body.err).toMatch(/unable to parse 'broken'/);
    expect(body.message).toMatch(
      /^partial write: 3 of 6 lines not stored: line 2: .*; line 4: 'm,host=b v=1i' at \S*Z: .*already exists with type DOUBLE.*; line 5: 'm,host=c v=1' at \S*Z: The record timestamp is outside/,
    );
    expect(world.rows().map((row) => [row['host'], row['v']])).toEqual([
      ['a', 2],
      ['d', 1],
    ]);
    expect(await world.registry.metrics()).toContain(
      'tessera_protocol_records_total{protocol="line_protocol",outcome="rejected"} 2',
    );
    const again = await world.post('/write?db=iot&rp=sensors&precision=s', 'broken');
    expect(JSON.parse(again.body).error).toMatch(/^partial write: 1 of 1 .* dropped=1$/);
  });

  test('of many lines is stored whole', async () => {
    const world = await opened();
    // Time stands still, or a slow machine would throttle the request that waits for the other.
    vi.spyOn(systemClock, 'elapsedMs').mockReturnValue(systemClock.elapsedMs());
    vi.spyOn(systemTimers, 'after').mockReturnValue(() => {});
    onTestFinished(() => void vi.restoreAllMocks());
    const at = nowS(world);
    const lines = Array.from(
      { length: 4567 },
      (_, i) => `m,host=h${i % 9} v=${i} ${at * 1000 + i}`,
    );
    const url = '/write?db=iot&rp=sensors&precision=ms';
    const body = lines.join('\n');
    const answers = await Promise.all([world.post(url, body), world.post(url, body)]);
    expect(answers.map(({ status }) => status)).toEqual([204, 204]);
    expect(
      world
        .rows()
        .map((row) => row['v'] as number)
        .toSorted((a, b) => a - b),
    ).toEqual(lines.map((_, i) => i));
  });

  test('wants a database, a known precision and a place that makes sense', async () => {
    const world = await opened();
    for (const url of [
      '/api/v2/write',
      '/write',
      '/api/v2/write?bucket=',
      '/write?db=a/b/c',
      '/write?db=iot&precision=weeks',
    ]) {
      expect((await world.post(url, 'm v=1')).status, url).toBe(400);
    }
    expect((await world.post('/write?db=iot', '')).status).toBe(204);
  });

  test('has a time from the server that is as exact as the others', async () => {
    const world = await opened();
    await world.post('/write?db=iot&rp=sensors&precision=s', 'm,host=a v=1');
    expect(world.rows()).toMatchObject([{ time: BigInt(nowS(world)) * 10n ** 9n }]);
  });

  test('of measurements that cannot be tables goes into some that can', async () => {
    const world = await opened();
    const at = nowS(world);
    const lines = `my\\ mill,t=x v=1 ${at}\nmy_mill,t=x v=2 ${at}\nup,t=x v=3 ${at}`;
    expect((await world.post('/write?db=iot&precision=s', lines)).status).toBe(204);
    const { tables } = world.catalog.own.database('iot');
    expect(tables.sortedKeys).toEqual(['my_mill', 'sensors', 'up_']);
  });

  test('of InfluxDB 3 makes its database, and tells its times from their size', async () => {
    const world = await opened();
    const ms = Math.floor(world.clock.nowMs());
    const times = [nowS(world), ms, ms * 1000, `${ms}000000`];
    const lines = [...times.map((time, i) => `m,host=h${i} v=1 ${time}`), 'broken'].join('\n');
    const answer = await world.post('/api/v3/write_lp?db=iot/sensors&no_sync=true', lines);
    expect(JSON.parse(answer.body)).toMatchObject({
      error: expect.stringContaining('partial write: 1 of 5 lines'),
      data: [{ line_number: 5, error_message: expect.stringContaining("'broken'") }],
    });
    expect(world.rows().map((row) => (row['time'] as bigint) / 10n ** 9n)).toEqual(
      times.map(() => BigInt(nowS(world))),
    );
    expect((await world.post('/api/v3/write_lp?db=new_one', 'mill v=1')).status).toBe(204);
    const whole = await world.post('/api/v3/write_lp?db=iot&accept_partial=false', 'mill v=1');
    expect(whole.status).toBe(400);
  });

  test('is to be sent again while the server starts', async () => {
    const world = await newDoors();
    const answer = await world.post('/write?db=iot', 'm v=1');
    expect(answer).toMatchObject({ status: 503, headers: { 'Retry-After': '1' } });
  });
});

describe('Prometheus remote write', () => {
  const samples = (world: { clock: { nowMs(): number } }, value: number, encode = requestOf) =>
    compressed(
      encode([
        {
          labels: { __name__: 'up', job: 'node' },
          samples: [[value, BigInt(Math.floor(world.clock.nowMs()))]],
        },
      ]),
    );

  test('stores a record of one measure for each sample', async () => {
    const world = await opened();
    const url = '/api/v1/write?db=iot/sensors';
    expect(await world.post(url, samples(world, 0.5))).toMatchObject({ status: 204 });
    expect(world.rows()).toMatchObject([
      { measure_name: 'up', job: 'node', 'measure_value::double': 0.5 },
    ]);
    const again = await world.post(url, samples(world, 0.75));
    expect(again).toMatchObject({ status: 400 });
    expect(again.body).toMatch(
      /^partial write: 1 of 1 samples not stored: sample 1: 'up,job=node 0\.75' at .*: A record/,
    );
  });

  test('goes into table prometheus when the URL names only a database', async () => {
    const world = await opened();
    expect(await world.post('/api/v1/prom/write?db=iot', samples(world, 1))).toMatchObject({
      status: 204,
    });
    expect(world.catalog.own.findTable({ database: 'iot', table: 'prometheus' })).toBeDefined();
  });

  test('that is not compressed by Snappy is refused', async () => {
    const world = await opened();
    const url = '/api/v1/write?db=iot';
    const gzip = await world.post(url, gzipSync('x'), { 'content-encoding': 'gzip' });
    expect(gzip.status).toBe(415);
    expect((await world.post(url, 'not snappy')).status).toBe(400);
    expect((await world.post('/api/v1/write', samples(world, 1))).status).toBe(400);
  });

  test('of version 2 is stored also when its sender names no version', async () => {
    const world = await opened();
    const body = samples(world, 2.5, request2Of);
    expect((await world.post('/api/v1/write?db=iot/sensors', body)).status).toBe(204);
    expect(world.rows()).toMatchObject([{ measure_name: 'up', 'measure_value::double': 2.5 }]);
  });

  test('of an unknown version is refused, so that its sender takes another', async () => {
    const world = await opened();
    const type = 'application/x-protobuf; proto=io.prometheus.write.v3.Request';
    const sent = [samples(world, 1), { 'content-type': type }] as const;
    const answer = await world.post('/api/v1/write?db=iot', ...sent);
    expect(answer).toMatchObject({ status: 415, body: expect.stringContaining('v3.Request') });
  });
});

describe('OTLP', () => {
  const headers = { 'content-type': 'application/json', 'x-tessera-db': 'iot/sensors' };
  const send = (world: Awaited<ReturnType<typeof newDoors>>) => {
    const point = { timeUnixNano: `${nowS(world)}000000000`, asDouble: 1 };
    return world.post('/v1/metrics', JSON.stringify(exportOf(gauge('up', point))), headers);
  };
  const RETRYABLE = { status: 503, headers: { 'Retry-After': '1' } };

  test('is retryable while the server starts', async () => {
    expect(await send(await newDoors())).toEqual({
      ...RETRYABLE,
      body: '{"code":14,"message":"the server is starting"}',
    });
  });

  test.each([
    new ServiceError('ThrottlingException', 'full'),
    new ServiceError('ServiceUnavailableException', 'no owner'),
    new ServiceError('InternalServerException', 'no disk'),
    new Error('unexpected'),
  ])('is retryable after %s', async (error) => {
    const world = await opened();
    vi.spyOn(world.ingest, 'write').mockRejectedValueOnce(error);
    expect(await send(world)).toMatchObject(RETRYABLE);
    expect(await send(world)).toMatchObject({ status: 200, body: '{}' });
    expect(await world.registry.metrics()).toContain(
      'tessera_protocol_records_total{protocol="otlp",outcome="stored"} 1',
    );
  });
});

describe('retries into an append-only table', () => {
  const URL = '/write?db=iot&rp=sensors';
  /** Several batches of lines, some of which are equal. */
  const bodyAt = (time: string) =>
    Array.from({ length: 5000 }, (_, at) => `log,host=a\\ b v=${at % 4000}i ${time}`).join('\n');
  const MARKED = { 'retry-attempt': '1' };

  async function appending(hasTimes = true) {
    const world = await opened();
    const body = bodyAt(hasTimes ? `${nowS(world)}000000000` : '');
    const traits = { isAppendOnly: true };
    await world.catalog.own.updateTable({ database: 'iot', table: 'sensors', traits });
    const write = world.ingest.write.bind(world.ingest);
    const afterBatch = (then: () => void) =>
      vi.spyOn(world.ingest, 'write').mockImplementationOnce(async (batch, account) => {
        const outcome = await write(batch, account);
        then();
        return outcome;
      });
    const post = async (...rest: [Record<string, string>?, AbortSignal?]) => {
      world.clock.set(world.clock.nowMs() + 1000);
      return (await world.post(URL, body, ...rest)).status;
    };
    const send = (body: string, headers: Record<string, string>) => world.post(URL, body, headers);
    const nowMs = () => Math.floor(world.clock.nowMs());
    return { afterBatch, post, send, nowMs, count: () => world.rows().length };
  }

  test('store each line once after failures, and again after a success', async () => {
    const { afterBatch, post, count } = await appending();
    for (let attempt = 0; attempt < 3; attempt++) {
      afterBatch(() => {
        throw new ServiceError('ThrottlingException', 'full');
      });
      expect(await post()).toBe(503);
    }
    expect([await post(), count()]).toEqual([204, 5000]);
    expect([await post(), count()]).toEqual([204, 10_000]);
  });

  test('store nothing if the client had left before the response', async () => {
    const { post, count, afterBatch } = await appending();
    const client = new AbortController();
    afterBatch(() => client.abort());
    await post({}, client.signal);
    expect([await post(), count()]).toEqual([204, 5000]);
  });

  test('of lines without times are new rows, unless the client marks them', async () => {
    const { post, count, afterBatch } = await appending(false);
    const postAndLeave = (headers = {}) => {
      const client = new AbortController();
      afterBatch(() => client.abort());
      return post(headers, client.signal);
    };
    await postAndLeave();
    expect([await post(), count()]).toEqual([204, 10_000]);
    await postAndLeave();
    await postAndLeave(MARKED);
    expect([await post(MARKED), count()]).toEqual([204, 15_000]);
  });

  test('are recognized by the tokens of a gateway, which another member may have seen', async () => {
    const world = await appending();
    const [first, second] = [randomUUID(), randomUUID()];
    const line = `log,host=a v=1i ${world.nowMs()}000000`;
    for (const tokens of [first, `!${first},${second}`])
      await world.send(line, { [FENCING_TOKENS]: tokens });
    expect(world.count()).toBe(1);
    await world.send(line, { [FENCING_TOKENS]: randomUUID() });
    expect(world.count()).toBe(2);
  });
});
