/** The metrics that a member reports for a degraded cluster. */
import { expect, it } from 'vitest';
import { CLUSTER_ZONES } from '../../support/servers/cluster.ts';
import { metric } from '../../support/servers/metric.ts';
import { runCommand } from '../../support/servers/tessera.ts';
import { cluster } from '../shared-cluster.ts';

/** Longer than a member trusts the last response of the NATS servers. */
const timeout = 30_000;
/** Each poll of the doctor starts a process. */
const RARELY = { timeout, interval: 1500 };

function tells(name: string) {
  return expect.poll(() => metric(cluster.member('a').url, `tessera_cluster_${name}`), { timeout });
}

async function doctor(): Promise<{ readonly code: number | null; readonly stdout: string }> {
  return await runCommand(['doctor', '--data', cluster.member('a').dataDir]);
}

it('member metrics and the doctor report which zone and which NATS server is down', async () => {
  for (const zone of CLUSTER_ZONES) {
    await tells(`nats_server_ready{server="${zone}"}`).toBe(1);
    await tells(`members{zone="${zone}"}`).toBeGreaterThan(0);
  }
  const owned = async () => {
    const counts = CLUSTER_ZONES.map((zone) =>
      metric(cluster.member(zone).url, 'tessera_cluster_shards_owned'),
    );
    return (await Promise.all(counts)).reduce((sum, count) => sum + count, 0);
  };
  await expect.poll(owned, { timeout }).toBe(3);

  await Promise.all([cluster.member('b').kill(), cluster.nats.kill('b')]);
  await tells('members{zone="b"}').toBe(0);
  await tells('nats_server_ready{server="b"}').toBe(0);
  await tells('nats_server_ready{server="a"}').toBe(1);
  await tells('shards_without_owner').toBe(0);
  const told = async () => (await doctor()).stdout;
  await expect.poll(told, RARELY).toContain('All members of zone b are down.');
  await expect.poll(doctor, RARELY).toMatchObject({
    code: 1,
    stdout: expect.stringMatching(
      /^The cluster:\n[\s\S]*NATS server b is down[\s\S]*\nmember-b[\s\S]* No other member receives its heartbeats/,
    ),
  });

  await cluster.nats.kill('c');
  await tells('nats_server_ready{server="a"}').toBe(0);
  await Promise.all([cluster.nats.start('b'), cluster.nats.start('c')]);
  await cluster.nats.healthy();
  await cluster.start('b');
  for (const zone of CLUSTER_ZONES) await tells(`nats_server_ready{server="${zone}"}`).toBe(1);
  await tells('copies_missing').toBe(0);
  await tells('copies_behind_entries').toBe(0);
  // The versions of the NATS servers may still be too old.
  await expect.poll(told, RARELY).not.toMatch(/All members of zone|is down or behind|hears/);
});
