/**
 * The members of one zone share that zone's replica. Each holds some of the rows, and serves
 * queries over all of them.
 */
import { readFile } from 'node:fs/promises';
import { deserialize, serialize } from 'node:v8';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { beforeAll, describe, expect, it } from 'vitest';
import { MEMBER_TOKEN_HEADER } from '../../../src/cluster/api.ts';
import { ALL_TIME } from '../../support/models/memory-model.ts';
import { metric } from '../../support/servers/metric.ts';
import type { Zone } from '../../support/servers/nats-servers.ts';
import type { Tessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';
import { cluster } from '../shared-cluster.ts';

const DatabaseName = 'copied';
/** The number of shards that startCluster() sets. */
const SHARDS = 3;
const TABLES = ['cpu', 'jobs', 'heat', 'rain', 'wind', 'snow'];
const ROWS = 40;
const LARGE_ROWS = 10_000;
const START_MS = Date.now() - 3_600_000;

/** Two members of one zone, and one that is alone in its zone. */
let members: readonly [Tessera, Tessera, Tessera];

async function write(member: Tessera, TableName: string, version: number): Promise<void> {
  const Records = Array.from({ length: ROWS }, (_, at) => ({
    Dimensions: [
      { Name: 'host', Value: `h${at % 4}` },
      ...(at % 3 === 0 ? [{ Name: 'größe', Value: `g${at % 5}` }] : []),
    ],
    MeasureName: `m${at % 2}`,
    MeasureValueType: 'MULTI' as const,
    MeasureValues: [
      { Name: 'n', Type: 'BIGINT' as const, Value: String(at + version * 100) },
      { Name: 'x', Type: 'DOUBLE' as const, Value: String(at / 8) },
      ...(at % 4 === 0 ? [] : [{ Name: 'text', Type: 'VARCHAR' as const, Value: `t${at % 7}` }]),
    ],
    Time: String(START_MS + at * 1000),
    Version: version,
  }));
  await member.write.send(new WriteRecordsCommand({ DatabaseName, TableName, Records }));
}

const QUERIES = [
  ...TABLES.map((table) => `SELECT count(*), sum(n), max_by(text, time) FROM copied.${table}`),
  `SELECT bin(time, 10s) AS t, host, avg(x) FROM copied.cpu GROUP BY bin(time, 10s), host ORDER BY 1, 2`,
  'SELECT * FROM copied.jobs ORDER BY time DESC LIMIT 7',
  "SELECT time, text FROM copied.heat WHERE host = 'h1' AND n > 110 ORDER BY time",
  'SELECT a.host, count(b.n) FROM copied.wind a JOIN copied.snow b ON a.time = b.time GROUP BY 1 ORDER BY 1',
  'SELECT "größe", count(*) FROM copied.rain GROUP BY 1 ORDER BY 1',
  'SELECT host, lag(n) OVER (ORDER BY time) FROM copied.rain ORDER BY time',
];

const rowsHeld = (held: readonly Tessera[]) =>
  Promise.all(held.map(({ url }) => metric(url, 'tessera_memory_rows')));

async function expectSameAnswers(): Promise<void> {
  const [first, second, third] = members;
  for (const sql of QUERIES) {
    const expected = await rowsOf(third.query, sql);
    expect(expected.length).toBeGreaterThan(0);
    for (const { query } of [first, second]) expect(await rowsOf(query, sql)).toEqual(expected);
  }
}

describe('members of one zone', () => {
  beforeAll(async () => {
    members = [cluster.member('a'), cluster.another!, cluster.member('c')];
    const [{ write }] = members;
    await write.send(new CreateDatabaseCommand({ DatabaseName }));
    for (const TableName of TABLES) {
      await write.send(new CreateTableCommand({ DatabaseName, TableName }));
    }
  });

  it('discover and report each other and the members of other zones', async () => {
    const report = () => rowsOf(members[0].query, 'SHOW MEMBERS');
    const owned = async () =>
      (await report()).reduce((sum, [, , , , count]) => sum + Number(count), 0);
    await expect.poll(owned).toBe(SHARDS);
    const { version } = JSON.parse(await readFile('package.json', 'utf8'));
    const expected = ['a', 'b', 'c'].map((zone) => {
      const { url } = cluster.member(zone as Zone);
      return [`member-${zone}`, zone, url, 'running', expect.any(String), expect.any(String)];
    });
    const another = ['another-a', 'a', members[1].url, 'running', expect.any(String)];
    expect((await report()).toSorted()).toEqual(
      [[...another, expect.any(String)], ...expected].map((row) => [...row, version, 'all']),
    );
  });

  it('each holds some of the rows, and sees all of them immediately', async () => {
    for (const [at, table] of TABLES.entries()) await write(members[at % 3]!, table, 1);
    await expectSameAnswers();
    // Each shard has the same number of tables.
    const total = TABLES.length * ROWS;
    const shares = async () => {
      const [first, second, all] = (await rowsHeld(members)).map((rows) => (rows * SHARDS) / total);
      return [[first, second].sort(), all];
    };
    await expect.poll(shares, { timeout: 30_000 }).toEqual([[1, 2], SHARDS]);
    await expectSameAnswers();
    for (const [at, table] of TABLES.entries()) {
      await write(members[(at + 1) % 3]!, table, 2);
      const sql = `SELECT min(n), count(*) FROM copied.${table}`;
      for (const { query } of members)
        expect(await rowsOf(query, sql)).toEqual([['200', `${ROWS}`]]);
    }
    await expectSameAnswers();
  });

  it('sends its rows to members of other versions, too', async () => {
    const [, , member] = members;
    const wanted = [{ shard: 0, generation: 1, rows: ALL_TIME, columns: [] }];
    let token = '';
    for await (const beat of (await cluster.nats.connect()).subscribe(
      'tessera.bus.*.beat.memory',
    )) {
      const { status } = beat.json<{ status: { url: string; token: string } }>();
      token = status.token;
      if (status.url === member.url) break;
    }
    const response = await fetch(`${member.url}/member/rows?version=0.1.0`, {
      method: 'POST',
      headers: { [MEMBER_TOKEN_HEADER]: token },
      body: serialize({ due: [], wanted }),
    });
    const answer = deserialize(Buffer.from(await response.arrayBuffer()));
    expect(answer).toMatchObject({ kind: 'rows', parts: [{ statistics: { rows: ROWS } }] });
  });

  it('fetches partial aggregates instead of many rows', async () => {
    const [first, second, other] = members;
    const TableName = 'large';
    await first.write.send(new CreateTableCommand({ DatabaseName, TableName }));
    const requests = Array.from({ length: LARGE_ROWS / 100 }, (_, request) =>
      Array.from({ length: 100 }, (_each, at) => ({
        Dimensions: [{ Name: 'host', Value: `h${at % 10}` }],
        MeasureName: 'load',
        MeasureValueType: 'MULTI' as const,
        MeasureValues: [
          { Name: 'n', Type: 'BIGINT' as const, Value: String(request * 100 + at) },
          { Name: 'huge', Type: 'BIGINT' as const, Value: String(2n ** 62n) },
        ],
        Time: String(START_MS + request * 1000 + at),
      })),
    );
    for (const Records of requests) {
      await first.write.send(new WriteRecordsCommand({ DatabaseName, TableName, Records }));
    }
    const sent = () =>
      Promise.all(
        [first, second].map(({ url }) =>
          metric(url, 'tessera_query_hot_parts_sent_total{kind="groups"}').catch(() => 0),
        ),
      );
    const before = (await sent()).reduce((sum, count) => sum + count);
    for (const sql of [
      'SELECT count(*), sum(n), max(n), max_by(n, time) FROM copied.large',
      `SELECT host, bin(time, 10s) AS t, avg(n) FROM copied.large GROUP BY host, bin(time, 10s)
       ORDER BY host, t DESC LIMIT 20`,
      `SELECT a.host, a.n FROM (SELECT host, sum(n) AS n FROM copied.large GROUP BY host) a
       JOIN copied.large b ON a.host = b.host AND b.n = 7`,
    ]) {
      const expected = await rowsOf(other.query, sql);
      for (const { query } of [first, second]) expect(await rowsOf(query, sql)).toEqual(expected);
    }
    // One of the two holds the rows, and the other fetches them.
    expect((await sent()).reduce((sum, count) => sum + count)).toBeGreaterThanOrEqual(before + 3);
    const overflow = 'SELECT host, sum(huge) FROM copied.large GROUP BY host';
    for (const { query } of members) {
      await expect(rowsOf(query, overflow)).rejects.toMatchObject({
        name: 'ValidationException',
        message: expect.stringMatching(/overflow/),
      });
    }
  });

  it('the others take over the rows of a lost member', async () => {
    const [left, lost, other] = members;
    await lost.kill();
    for (const sql of QUERIES) {
      expect(await rowsOf(left.query, sql)).toEqual(await rowsOf(other.query, sql));
    }
    const total = TABLES.length * ROWS + LARGE_ROWS;
    await expect.poll(() => rowsHeld([left, other]), { timeout: 30_000 }).toEqual([total, total]);
  });
});
