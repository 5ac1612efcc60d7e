/** Provides or checks everything that the runs need, so that nothing is found missing after an hour. */
import { spawnSync } from 'node:child_process';
import { delimiter, resolve } from 'node:path';
import { checkCpuLimits } from '../lib/cpu-quota.ts';
import { DuckDbShell } from '../lib/peers/duckdb-shell.ts';
import { CHDB, EmbeddedPeer } from '../lib/peers/embedded-peer.ts';
import { QuestDb } from '../lib/peers/questdb.ts';
import { VictoriaMetrics } from '../lib/peers/victoria-metrics.ts';

/** `scripts/tests/programs.mjs` puts the recommended NATS server here. */
const TEST_TOOLS = resolve('node_modules/.cache/test-tools/bin');
const PROGRAMS = ['nats-server', 'ceph-mon', 'ceph-osd', 'radosgw', 'taskset'];

/** Installs the peers into `keep`, and extends the PATH that the runs inherit. */
export async function provideRequirements(keep: string): Promise<void> {
  process.env['PATH'] = `${TEST_TOOLS}${delimiter}${process.env['PATH']}`;
  const missing = PROGRAMS.filter((name) => spawnSync(name, ['--version']).status !== 0);
  if (missing.length > 0)
    throw new Error(`${missing.join(', ')} cannot be run; see "Requirements" in bench/README.md`);
  checkCpuLimits();
  await VictoriaMetrics.build(keep, keep);
  await QuestDb.install(keep, keep);
  await EmbeddedPeer.install(keep, CHDB);
  await DuckDbShell.install(keep);
}
