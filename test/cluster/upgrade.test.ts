/**
 * Upgrades a cluster of the previous release as docs/guides/upgrade.md says, one member at a time,
 * while clients write in every protocol and read on all of them.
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
const FLAGS = ['--shards', '3', '--tile-rows', `${scaled(500, 150)}`];
const TABLES = [
  ...Object.entries(PROTOCOLS).map(([table, protocol]) => ({ table, protocol })),
  { table: 'late', ageMs: 7 * 3_600_000 },
];
const ROWS_PER_STAGE = scaled(600, 180);
const SLOW = { timeout: 90_000 };

test('a rolling upgrade from the previous release loses no row', needs('history'), async () => {
  const previous = previousProgram();
  const parts = await startCommonParts();
  onTestFinished(parts.dispose);
  const running = new Map<Zone, Tessera>();
  const start = async (zone: Zone, program: string) =>
    running.set(zone, await parts.startProcess(`member-${zone}`, zone, FLAGS, { program }));
  await Promise.all(CLUSTER_ZONES.map((zone) => start(zone, previous)));

  const members = () => [...running.values()];
  const first = clockedServerOf(running.get('a')!);
  await createDatabase(first.server);
  const late = { MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true } };
  for (const { table } of TABLES) await first.createTable(table, { ...retention(3, 30), ...late });
  const all = TABLES.map((one) => new Traffic({ members, database: 'labs', writers: 1, ...one }));

  const isMarked = () =>
    members().some((member) => member.log().includes(`marked the cluster for ${version}`));
  const expectWriting = async (): Promise<void> => {
    const written = () => Math.min(...all.map(({ acknowledged }) => acknowledged.size));
    await expect.poll(written, SLOW).toBeGreaterThan(written() + ROWS_PER_STAGE);
  };
  const expectServing = async (upgraded: number): Promise<void> => {
    const versions = async () =>
      (await rowsOf(members()[0]!.query, 'SHOW MEMBERS')).map((row) =>
        [version, PREVIOUS_RELEASE.version].find((each) => row.includes(each)),
      );
    const expected = CLUSTER_ZONES.map((_, at) =>
      at < upgraded ? version : PREVIOUS_RELEASE.version,
    );
    await expect.poll(versions, SLOW).toEqual(expected);
    await expectWriting();
  };
  await expectServing(0);
  await expect.poll(() => first.metric('tessera_magnetic_objects'), SLOW).toBeGreaterThan(0);
  for (const [at, zone] of CLUSTER_ZONES.entries()) {
    const old = running.get(zone)!;
    running.delete(zone);
    expect(await old.stop()).toBe(0);
    if (zone === CLUSTER_ZONES.at(-1)) {
      // The cluster is not marked while its last old member is down, so that one can come back.
      await expectWriting();
      await start(zone, previous);
      await expectServing(at);
      const again = running.get(zone)!;
      running.delete(zone);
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

  for (const traffic of all) {
    await traffic.stop();
    expect(traffic.stale).toEqual([]);
    for (const member of members()) expect(await traffic.faultsAt(member)).toEqual([]);
  }
});
