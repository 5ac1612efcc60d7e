/**
 * Upgrades a cluster of the previous release and rolls it back as docs/guides/upgrade.md says, one
 * member at a time, while clients write in every protocol and read on all of them.
 */

import { readFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { needs } from '../harness/needs.ts';
import { scaled } from '../harness/scale.ts';
import { clockedServerOf, createDatabase, retention } from '../support/servers/clocked-server.ts';
import { CLUSTER_ZONES, startCommonParts } from '../support/servers/cluster.ts';
import type { Zone } from '../support/servers/nats-servers.ts';
import { PREVIOUS_RELEASE, previousProgram } from '../support/servers/previous-release.ts';
import { PROGRAM, type Tessera } from '../support/servers/tessera.ts';
import { rowsOf } from '../support/sql/rows.ts';
import { PROTOCOLS } from './protocols.ts';
import { Traffic } from './traffic.ts';

const { version } = JSON.parse(readFileSync('package.json', 'utf8'));
/** With small tiles, both versions cut and seal tiles that the other one reads. */
const SMALL_TILES = ['--tile-rows', `${scaled(500, 300)}`];
const FLAGS = ['--shards', '3'];
const TABLES = [
  ...Object.entries(PROTOCOLS).map(([table, protocol]) => ({ table, protocol })),
  { table: 'late', ageMs: 7 * 3_600_000 },
];
const LOAD = { writers: 1, pauseMs: 1000 / scaled(20, 2) };
const ROWS_PER_STAGE = scaled(600, 60);
const SLOW = { timeout: 90_000 };

/**
 * A member that is held back refuses a statement that changes thousands of objects, as the
 * statements below would with small tiles.
 */
const HELD_BACK = ['--compatible-with', PREVIOUS_RELEASE.version, '--tile-rows', '5000'];

/** Starts three members of the previous release, and resolves when they have sealed rows. */
async function startPreviousCluster(tables: Readonly<typeof TABLES>) {
  const previous = previousProgram();
  const parts = await startCommonParts();
  onTestFinished(parts.dispose);
  const running = new Map<Zone, Tessera>();
  const start = async (zone: Zone, program: string, flags: readonly string[] = SMALL_TILES) =>
    running.set(
      zone,
      await parts.startProcess(`member-${zone}`, zone, [...FLAGS, ...flags], { program }),
    );
  const remove = (zone: Zone): Tessera => {
    const member = running.get(zone)!;
    running.delete(zone);
    return member;
  };
  await Promise.all(CLUSTER_ZONES.map((zone) => start(zone, previous)));

  const members = () => [...running.values()];
  const first = clockedServerOf(running.get('a')!);
  await createDatabase(first.server);
  const late = { MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true } };
  for (const { table } of tables) await first.createTable(table, { ...retention(3, 30), ...late });
  const all = tables.map((one) => new Traffic({ members, database: 'labs', ...LOAD, ...one }));

  const sql = (text: string) => rowsOf(members()[0]!.query, text);
  const isMarked = () =>
    members().some((member) => member.log().includes(`marked the cluster for ${version}`));
  const expectWriting = async (): Promise<void> => {
    const written = () => Math.min(...all.map(({ acknowledged }) => acknowledged.size));
    await expect.poll(written, SLOW).toBeGreaterThan(written() + ROWS_PER_STAGE);
  };
  /** Waits until the members of this many zones, from the first on, run this version. */
  const expectServing = async (upgraded: number): Promise<void> => {
    const versions = async () =>
      (await sql('SHOW MEMBERS')).map((row) =>
        [version, PREVIOUS_RELEASE.version].find((each) => row.includes(each)),
      );
    const expected = CLUSTER_ZONES.map((_, at) =>
      at < upgraded ? version : PREVIOUS_RELEASE.version,
    );
    await expect.poll(versions, SLOW).toEqual(expected);
    await expectWriting();
  };
  const expectEveryRowOnce = async (): Promise<void> => {
    for (const traffic of all) {
      await traffic.stop();
      expect(traffic.stale).toEqual([]);
      for (const member of members()) expect(await traffic.faultsAt(member)).toEqual([]);
    }
  };
  await expectServing(0);
  await expect.poll(() => first.metric('tessera_magnetic_objects'), SLOW).toBeGreaterThan(0);
  const checks = { isMarked, expectWriting, expectServing, expectEveryRowOnce };
  return { previous, parts, start, remove, sql, ...checks };
}

test('a rolling upgrade from the previous release loses no row', needs('history'), async () => {
  const cluster = await startPreviousCluster(TABLES);
  const { previous, parts, start, remove, isMarked, expectServing } = cluster;
  for (const [at, zone] of CLUSTER_ZONES.entries()) {
    expect(await remove(zone).stop()).toBe(0);
    if (zone === CLUSTER_ZONES.at(-1)) {
      // The cluster is not marked while its last old member is down, so that one can come back.
      await cluster.expectWriting();
      await start(zone, previous);
      await expectServing(at);
      const again = remove(zone);
      expect(isMarked()).toBe(false);
      expect(await again.stop()).toBe(0);
    }
    await start(zone, PROGRAM);
    await expectServing(at + 1);
  }
  await expect.poll(isMarked, SLOW).toBe(true);
  await expect(parts.startProcess('member-d', 'a', FLAGS, { program: previous })).rejects.toThrow(
    'this program knows',
  );
  await cluster.expectEveryRowOnce();
});

/** The first is large enough for the bulk writer, which the previous release lacks. */
const STATEMENTS = [
  `CREATE TABLE labs.history AS
     SELECT bin(ago(20d), 1d) + (day * 1440 + minute) * 1m AS time, 'h' || CAST(host AS varchar) AS host, minute AS v
     FROM UNNEST(sequence(0, 9)) AS a (day), UNNEST(sequence(0, 1439)) AS b (minute), UNNEST(sequence(1, 10)) AS c (host)`,
  "UPDATE labs.history SET v = v + 1 WHERE host = 'h1'",
  "DELETE FROM labs.history WHERE host = 'h2'",
  'CREATE MATERIALIZED VIEW labs.days AS SELECT bin(time, 1d), host, sum(v) AS v FROM labs.history GROUP BY 1, 2',
  'CREATE TABLE labs.stock (part varchar PRIMARY KEY, amount bigint)',
  "INSERT INTO labs.stock VALUES ('valve', 3), ('pump', 1)",
  `MERGE INTO labs.stock s USING (VALUES ('pump', 0), ('valve', 7), ('seal', 5)) AS n (part, amount) ON s.part = n.part
     WHEN MATCHED AND n.amount = 0 THEN DELETE
     WHEN MATCHED THEN UPDATE SET amount = n.amount
     WHEN NOT MATCHED THEN INSERT VALUES (part, amount)`,
];
const SUM_OF_A_HOST = (10 * 1439 * 1440) / 2;

test(
  'a cluster that was held back is rolled back, and loses no row',
  needs('history'),
  async () => {
    // The table of late rows is the first to get objects, so every run has it.
    const cluster = await startPreviousCluster(TABLES.slice(-scaled(TABLES.length, 2)));
    const { previous, start, remove, sql, expectServing } = cluster;
    const expectHistory = async (hosts: number): Promise<void> => {
      const sum = String(hosts * SUM_OF_A_HOST + 14_400);
      expect(await sql('SELECT count(*), sum(v) FROM labs.history')).toEqual([
        [String(hosts * 14_400), sum],
      ]);
      expect(await sql('SELECT sum(v) FROM labs.days')).toEqual([[sum]]);
      expect(await sql('SELECT part, amount FROM labs.stock ORDER BY 1')).toEqual([
        ['seal', '5'],
        ['valve', '7'],
      ]);
    };
    for (const [at, zone] of CLUSTER_ZONES.entries()) {
      expect(await remove(zone).stop()).toBe(0);
      await start(zone, PROGRAM, HELD_BACK);
      await expectServing(at + 1);
    }
    for (const statement of STATEMENTS) await sql(statement);
    await expect(sql('CREATE ALERT labs.any EVERY 1m AS SELECT 1')).rejects.toThrow(HELD_BACK[0]);
    await expectHistory(9);
    expect(cluster.isMarked()).toBe(false);

    for (const [at, zone] of [...CLUSTER_ZONES.entries()].reverse()) {
      // The last new member crashes, so the old ones take its shards over from its WAL.
      if (at === 0) await remove(zone).kill();
      else expect(await remove(zone).stop()).toBe(0);
      await start(zone, previous);
      await expectServing(at);
    }
    await expectHistory(9);
    await sql("UNDELETE FROM labs.history WHERE host = 'h2'");
    await expectHistory(10);
    await cluster.expectEveryRowOnce();
  },
);
