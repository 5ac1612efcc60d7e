/** What a long-term store of metrics needs besides queries: limits, names, other tables, tenants. */
import { beforeAll, expect, test } from 'vitest';
import { matrixOf, nameOf, promqlClient } from '../../promql/client.ts';
import type { SentSeries } from '../../support/clients/messages.ts';
import { attributesOf, postOtlp } from '../../support/clients/otlp.ts';
import { type ClockedServer, resetClockedServer } from '../../support/servers/clocked-server.ts';

let clocked: ClockedServer;
let nowMs: number;

const client = (table: string) => promqlClient(clocked.server, `labs/${table}`);
const sql = async (text: string) => (await clocked.rows(text)).join(' ');
const sample = (
  labels: SentSeries['labels'],
  value: number | 'stale' = 1,
  ageMs = 0,
): SentSeries => ({ labels, samples: [[value, BigInt(nowMs - ageMs)]] });
const many = (length: number, labelsOf: (at: number) => SentSeries['labels']) =>
  Array.from({ length }, (_, at) => sample(labelsOf(at)));

async function ask(table: string, query: string, more = {}): Promise<string> {
  const found = matrixOf(await client(table).call('query', { query, time: nowMs / 1000, ...more }));
  return found.map((each) => `${nameOf(each)} ${each.values.map(([, value]) => value)}`).join(' ');
}

beforeAll(async () => {
  clocked = await resetClockedServer();
  nowMs = await clocked.now();
});

test('series are counted by metric, job and label, and listed by time', async () => {
  const { write, call } = client('counted');
  await write([
    ...many(3, (at) => ({ __name__: 'x', job: 'a', pod: `${at}` })),
    sample({ __name__: 'y', job: 'b' }),
  ]);
  await write([sample({ __name__: 'old', gone: 'c' }, 1, 7_200_000)]);
  expect((await call('status/tsdb', { limit: 1 })).data).toMatchObject({
    headStats: { numSeries: 4 },
    seriesCountByMetricName: [{ name: 'x', value: 3 }],
    labelValueCountByLabelName: [{ name: 'pod', value: 3 }],
  });
  const counts =
    "SELECT kind, name, count FROM system.metadata.series WHERE table_name = 'counted'";
  expect(await sql(`${counts} AND count = 3 ORDER BY 1`)).toBe(
    'job,a,3 label,pod,3 metric,x,3 values,pod,3',
  );
  expect((await call('label/__name__/values', { start: nowMs / 1000 - 60 })).data).toEqual([
    'x',
    'y',
  ]);
  expect((await call('labels', { end: nowMs / 1000 - 60 })).data).toEqual(['__name__', 'gone']);
});

test('labels without rows free their place', async () => {
  const { write } = client('wide');
  const labelsOf = (at: number) =>
    Object.fromEntries(Array.from({ length: 64 }, (_, label) => [`l${at}_${label}`, 'v']));
  await write(many(32, (at) => ({ __name__: at ? 'bad' : 'good', ...labelsOf(at) })));
  await sql("DELETE FROM labs.wide WHERE measure_name = 'bad'");
  const added = () =>
    write([sample({ __name__: 'new', fresh: 'v' })]).catch(({ message }) => message);
  expect(await added()).toContain('limit of 2048 dimensions');
  await expect.poll(added, { timeout: 60_000, interval: 500 }).toBeUndefined();
  expect(await ask('wide', 'new')).toBe('{__name__=new,fresh=v} 1');
  expect(await sql("UNDELETE FROM labs.wide WHERE measure_name = 'bad'")).toBe('31');
}, 120_000);

test('markers follow a renamed label, also into an erasure', async () => {
  const { write } = client('renamed');
  await write([
    sample({ __name__: 'up', pod: 'old' }, 1, 9),
    sample({ __name__: 'up', pod: 'new' }),
  ]);
  await sql('ALTER TABLE labs.renamed RENAME COLUMN pod TO unit');
  await write([
    sample({ __name__: 'up', pod: 'old' }, 'stale'),
    sample({ __name__: 'up', pod: 'new' }, Number.NaN),
  ]);
  // Version 0.5.0 has stored markers under former names.
  await sql('ALTER TABLE labs."renamed$markers" ADD COLUMN pod varchar WITH (dimension = true)');
  await sql(
    `INSERT INTO labs."renamed$markers" (time, measure_name, pod, "$value") VALUES (ago(9s), 'up', 'old', nan())`,
  );
  expect(await ask('renamed', 'up')).toBe('{__name__=up,unit=new} 1');
  expect(await ask('renamed', 'count_over_time(up[1m])')).toBe('{unit=new} 1 {unit=old} 2');
  await sql("DELETE FROM labs.renamed WHERE unit = 'old' PERMANENTLY");
  expect(await sql('SELECT unit FROM labs."renamed$markers"')).toBe('new');
});

test('the name of an OTLP series does not depend on other senders', async () => {
  const dataPoints = [
    {
      asInt: '1',
      timeUnixNano: `${nowMs}000000`,
      attributes: attributesOf({ 'service.name': 'counter' }),
    },
  ];
  const sum = (aggregationTemporality: number, isMonotonic: boolean) => ({
    sum: { aggregationTemporality, isMonotonic, dataPoints },
  });
  const kinds = {
    delta: sum(1, true),
    counter: sum(2, true),
    level: sum(2, false),
    gauge: { gauge: { dataPoints } },
  };
  for (const [name, order] of [
    ['a.温度', Object.entries(kinds)],
    ['ts_b', Object.entries(kinds).reverse()],
  ] as const) {
    for (const [service, data] of order) {
      const resource = { attributes: attributesOf({ 'service.name': service }) };
      const scopeMetrics = [{ metrics: [{ name, unit: '1', ...data }] }];
      await postOtlp(
        clocked.server,
        { resourceMetrics: [{ resource, scopeMetrics }] },
        { 'x-tessera-db': 'labs/otlp' },
      );
    }
  }
  const { data } = await client('otlp').call('series', { 'match[]': '{service_name="counter"}' });
  const names = data
    .map((labels: Record<string, string>) => `${labels['__name__']} ${labels['job']}`)
    .sort();
  expect(names).toEqual(
    ['a_温度', 'ts_b'].flatMap((stem) =>
      [' delta', ' level', '_ratio gauge', '_total counter'].map((rest) => stem + rest),
    ),
  );
});

test('selectors read lookup tables, views and other tables', async () => {
  await client('rooms').write(['1', '2'].map((room) => sample({ __name__: 'celsius', room }, 20)));
  await sql('CREATE TABLE labs.limits (room bigint PRIMARY KEY, most double, owner varchar)');
  await sql("INSERT INTO labs.limits VALUES (1, 10, 'a'), (2, 30, 'b'), (3, 5, NULL)");
  await sql(
    'CREATE MATERIALIZED VIEW labs.hours AS SELECT bin(time, 1h), room, count(*) AS n FROM labs.rooms GROUP BY 1, 2',
  );
  await sql('CREATE VIEW labs.twice AS SELECT n FROM labs.hours');
  expect(
    await ask('rooms', '(celsius > on (room) group_left (owner) most{__table__="limits"}) * 1'),
  ).toBe('{owner=a,room=1} 20');
  expect(await ask('limits', 'most unless on (room) celsius{__table__="rooms"}')).toBe(
    '{__name__=most,room=3} 5',
  );
  expect(await ask('hours', 'sum_over_time(n{room="2"}[2h])')).toBe('{room=2} 1');
  expect((await client('limits').call('label/owner/values')).data).toEqual(['a', 'b']);
  await expect(ask('twice', 'n')).rejects.toThrow('several rows');
  await expect(ask('rooms', 'n{__table__=~"h.*"}')).rejects.toThrow('one table');
});

test('what separates tenants is honoured or refused, and large results are compressed', async () => {
  await client('shared').write(
    many(90, (at) => ({ __name__: 'up', team: `${at}`, long: 'v'.repeat(11_000) })),
  );
  expect(await ask('shared', 'count(up)', { extra_label: 'team=7' })).toBe('{} 1');
  const { url, accessKeyId, secretAccessKey } = clocked.server;
  const send = (path: string, tenant: string) =>
    fetch(`${url}/prometheus/labs/shared/api/v1/${path}`, {
      method: 'POST',
      headers: {
        authorization: `Bearer ${accessKeyId}:${secretAccessKey}`,
        'x-scope-orgid': tenant,
      },
    });
  const response = await send('query?query=up', 'labs');
  expect(response.headers.get('content-encoding')).toBe('gzip');
  expect(await response.json()).toHaveProperty('data.result.89');
  for (const path of ['labels', 'write', 'read'])
    expect(await (await send(path, 'other')).text()).toContain('X-Scope-OrgID');
  expect(await (await send('write?extra_label=a=b', 'labs')).text()).toContain('only in PromQL');
  expect((await client('shared').call('status/flags')).errorType).toBe('not_found');
});

test('limits on series reject only the offender, until its series fall silent', async () => {
  const { write } = client('limited');
  await write([sample({ __name__: 'zero', job: 'good' }, -0), sample({ __name__: 'zero' }, 0)]);
  await sql('ALTER TABLE labs.limited SET PROPERTIES series_per_job = 5, series_per_metric = 3');
  expect(await sql('SHOW CREATE TABLE labs.limited')).toContain('series_per_job = 5');
  const bad = (at: number) => ({ __name__: `user_${at}`, job: 'bad' });
  await expect(write(many(9, bad))).rejects.toThrow(/4 of 9 .* job 'bad' has 5 active series/);
  await expect(write(many(4, (at) => ({ __name__: 'x', id: `${at}` })))).rejects.toThrow(
    "metric 'x' has 3",
  );
  await write([...many(5, bad), sample({ __name__: 'y', job: 'good' })]);
  expect(await sql('SHOW MEASURES FROM labs.limited')).not.toContain('user_8');
  await clocked.advance('1d');
  expect(await ask('limited', '1 / zero')).toBe('{} +Inf {job=good} -Inf');
  expect(await ask('shared', 'count(up{long=~"v+"})')).toBe('{} 90');
  await write([sample(bad(8), 1, -86_400_000)]);
});
