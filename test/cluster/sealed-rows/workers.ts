/**
 * Queries over sealed rows are distributed across the processes of a cluster. Their results match
 * those of local execution on one member, even while workers are lost.
 */
import { QueryCommand, TimestreamQueryClient } from '@aws-sdk/client-timestream-query';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { describe, expect, it } from 'vitest';
import { CLUSTER_ZONES } from '../../support/servers/cluster.ts';
import { expectNoErrorsIn } from '../../support/servers/logged-errors.ts';
import { metric } from '../../support/servers/metric.ts';
import { advance, cluster } from '../shared-cluster.ts';
import { rowsOf } from '../traffic.ts';
import { ALONE, NARROW } from './settings.ts';

const TABLE = { DatabaseName: 'fleet', TableName: 'cars' };
const ROWS = 3000;
const REQUEST_ROWS = 100;
const PLANS = 'tessera_query_plans_total';

function recordOf(row: number) {
  const measures = [
    { Name: 'd', Type: 'DOUBLE', Value: String((row % 97) / 8 - 3) },
    { Name: 'b', Type: 'BIGINT', Value: String(2n ** 61n - BigInt(row)) },
    { Name: 'v', Type: 'VARCHAR', Value: `grün ${row % 13}` },
  ] as const;
  return {
    Dimensions: [
      { Name: 'host', Value: `host-${row % 7}` },
      ...(row % 3 === 0 ? [] : [{ Name: 'region', Value: `r${row % 2}` }]),
    ],
    MeasureName: `m${row % 5}`,
    MeasureValueType: 'MULTI' as const,
    MeasureValues: measures.filter((_, at) => (row + at) % 4 !== 0),
    Time: String(Date.now() - 4 * 3_600_000 + row * 1000),
  };
}

async function writeRows(): Promise<void> {
  const { write } = cluster.member('a');
  await write.send(new CreateDatabaseCommand({ DatabaseName: TABLE.DatabaseName }));
  await write.send(new CreateTableCommand(TABLE));
  for (let from = 0; from < ROWS; from += REQUEST_ROWS) {
    const Records = Array.from({ length: REQUEST_ROWS }, (_, at) => recordOf(from + at));
    await write.send(new WriteRecordsCommand({ ...TABLE, Records }));
  }
}

async function sealAll(): Promise<void> {
  await advance('10h');
  const members = CLUSTER_ZONES.map((zone) => cluster.member(zone));
  const left = () => Promise.all(members.map(({ url }) => metric(url, 'tessera_memory_rows')));
  await expect.poll(left, { timeout: 30_000 }).toEqual([0, 0, 0]);
}

const QUERIES = [
  'SELECT count(*), count(d), avg(d), min(d), max(d), min(b), max(b), max(time) FROM fleet.cars',
  `SELECT host, bin(time, 10m) AS t, count(*), sum(d), max_by(v, time), min_by(b, time)
     FROM fleet.cars GROUP BY host, bin(time, 10m) ORDER BY host, t`,
  `SELECT region, measure_name, stddev(d), count(b) FROM fleet.cars WHERE d > 0
     GROUP BY region, measure_name ORDER BY region, measure_name`,
  'SELECT DISTINCT host FROM fleet.cars ORDER BY host DESC LIMIT 3',
  `SELECT a.host, a.n, b.m FROM (SELECT host, count(*) AS n FROM fleet.cars GROUP BY host) a
     JOIN (SELECT host, max(d) AS m FROM fleet.cars WHERE d < 5 GROUP BY host) b ON a.host = b.host
     ORDER BY a.host`,
  'SELECT count(*), sum(d) FROM fleet.cars WHERE d > 1000',
];

const cellsOf = async (client: TimestreamQueryClient, sql: string) =>
  (await rowsOf(client, sql)).map(({ Data }) =>
    Data?.map(({ ScalarValue }) => ScalarValue ?? null),
  );

/** Rounds doubles, because the last digits of a sum depend on the order of adding. */
function rounded(rows: Awaited<ReturnType<typeof cellsOf>>) {
  return rows.map((row) =>
    row?.map((cell) => (/^-?\d+\.\d{6,}$/.test(cell ?? '') ? Number(cell).toPrecision(12) : cell)),
  );
}

describe('a query over sealed rows', () => {
  it('returns the same results as local execution', async () => {
    await writeRows();
    await sealAll();
    for (const { query } of CLUSTER_ZONES.map((zone) => cluster.member(zone))) {
      const sql = 'SELECT count(*), count(DISTINCT time) FROM fleet.cars';
      expect(await cellsOf(query, sql)).toEqual([[String(ROWS), String(ROWS)]]);
    }
    const plansOf = () =>
      Promise.all(CLUSTER_ZONES.map((zone) => metric(cluster.member(zone).url, PLANS)));
    const before = await plansOf();
    for (const sql of QUERIES) {
      const own = await cellsOf(cluster.member('a').query, sql);
      const alone = await cellsOf(cluster.member(ALONE).query, sql);
      expect({ sql, rows: rounded(own) }).toEqual({ sql, rows: rounded(alone) });
      const narrow = await cellsOf(cluster.member(NARROW).query, sql);
      expect({ sql, rows: rounded(narrow) }).toEqual({ sql, rows: rounded(alone) });
    }
    expect(await plansOf()).toEqual(before.map((plans) => plans + QUERIES.length));
    const runs = cluster.workers.map(({ url }) =>
      metric(url, 'tessera_fragments_run_total{outcome="finished"}'),
    );
    for (const count of await Promise.all(runs)) expect(count).toBeGreaterThan(QUERIES.length);
    const explain = `EXPLAIN ${QUERIES[0]}`;
    const plan = (await cellsOf(cluster.member('a').query, explain)).flat().join('\n');
    // The member has cached what it sealed, and the keys of the few other objects are random.
    expect(plan).toMatch(/divided into \d+ fragments for [12] processes/);
    expect((await cellsOf(cluster.member(ALONE).query, explain)).flat().join()).not.toMatch(
      /divided/,
    );
  });

  it('reports the same scan statistics, whichever process reads the rows', async () => {
    const input = {
      QueryString: "SELECT host, count(*) FROM fleet.cars WHERE measure_name = 'm1' GROUP BY host",
      QueryInsights: { Mode: 'ENABLED_WITH_RATE_CONTROL' },
    } as const;
    const insightsAt = async (zone: 'a' | 'c') =>
      (await cluster.member(zone).query.send(new QueryCommand(input))).QueryInsightsResponse;
    const divided = await insightsAt('a');
    expect(divided).toMatchObject({
      QuerySpatialCoverage: { Max: { Value: 2 ** -32 } },
      QueryTableCount: 1,
      OutputRows: 7,
    });
    expect(divided).toEqual(await insightsAt(ALONE));
    // On a busy machine, the workers can count as away for a moment.
    const plan = async () =>
      (await cellsOf(cluster.member('a').query, `EXPLAIN ${input.QueryString}`)).join();
    await expect.poll(plan).toMatch(/divided into/);
  });

  it('fails with the same error messages as local execution', async () => {
    const sql = 'SELECT host, sum(b) FROM fleet.cars GROUP BY host';
    const failureOf = (zone: 'a' | 'c') =>
      cellsOf(cluster.member(zone).query, sql).catch(
        (error: Error) => `${error.name} ${error.message}`,
      );
    expect(await failureOf('a')).toMatch(/overflow/);
    expect(await failureOf('a')).toBe(await failureOf(ALONE));
  });

  it('cancels its fragments when the client disconnects', async () => {
    const { url: endpoint, query } = cluster.member('a');
    const { region, credentials } = query.config;
    const stopped = async () => {
      const name = 'tessera_fragments_run_total{outcome="cancelled"}';
      const counts = await Promise.all(cluster.workers.map(({ url }) => metric(url, name)));
      return counts.reduce((sum, count) => sum + count, 0);
    };
    const before = await stopped();
    // Clients must disconnect while fragments run, so they query without a pause, and the delay
    // differs in each round.
    let round = 0;
    const hangUp = async () => {
      // Each round has its own client, so that no aborted connection is left for later tests.
      const client = new TimestreamQueryClient({ endpoint, region, credentials, maxAttempts: 1 });
      const abortSignal = AbortSignal.timeout(200 + ((round++ * 137) % 800));
      const asked = Array.from({ length: 6 }, async () => {
        while (!abortSignal.aborted) await client.send(withoutToken(QUERIES[1]!), { abortSignal });
      });
      await Promise.allSettled(asked);
      client.destroy();
      return await stopped();
    };
    await expect.poll(hangUp, { timeout: 60_000 }).toBeGreaterThan(before);
    for (const worker of cluster.workers) expectNoErrorsIn(worker.log());
  });

  it('no query fails when workers are killed or paused', async () => {
    const client = cluster.member('a').query;
    const [first, second] = cluster.workers;
    const sql = QUERIES[1]!;
    const expected = rounded(await cellsOf(client, sql));
    let isOver = false;
    let answers = 0;
    const asking = Array.from({ length: 3 }, async () => {
      while (!isOver) {
        expect(rounded(await cellsOf(client, sql))).toEqual(expected);
        answers += 1;
      }
    });
    const more = async (count: number) => {
      const wanted = answers + count;
      await expect.poll(() => answers, { timeout: 90_000 }).toBeGreaterThan(wanted);
    };
    const all = Promise.all(asking);
    const faults = async () => {
      await more(5);
      process.kill(first!.pid, 'SIGKILL');
      await more(5);
      process.kill(second!.pid, 'SIGSTOP');
      // Without workers, the members run fragments for each other.
      await more(10);
      process.kill(second!.pid, 'SIGCONT');
      await more(5);
      isOver = true;
    };
    await Promise.all([all, faults()]);
    const lost = 'tessera_query_fragments_total{outcome="lost"}';
    expect(await metric(cluster.member('a').url, lost)).toBeGreaterThan(0);
  });
});

/** A query with a ClientToken would keep running for a minute, as its client may retry. */
function withoutToken(QueryString: string): QueryCommand {
  const command = new QueryCommand({ QueryString });
  command.middlewareStack.add(
    (next) => (call) => {
      Object.assign(call.request as object, { body: JSON.stringify({ QueryString }) });
      return next(call);
    },
    { step: 'build', priority: 'high' },
  );
  return command;
}
