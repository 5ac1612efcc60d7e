/** Tests a server in a container that is smaller than its host. */
import { expect, onTestFinished, test } from 'vitest';
import { needs } from '../harness/needs.ts';
import { newMemoryGroup } from '../support/servers/memory-group.ts';
import { makeDataDir, startTessera } from '../support/servers/tessera.ts';
import { rowsOf } from '../support/sql/rows.ts';
import { writeRows } from '../support/workloads/wide-lines.ts';

const MB = 2 ** 20;
/** They take about 30 MB of a memory store. */
const ROWS = 300_000;
const COUNT = 'SELECT count(*), count(DISTINCT time) FROM plant.log';

test(
  'a container starts with more rows in the WAL than fit in its memory store',
  needs('cgroups'),
  async () => {
    const group = newMemoryGroup(768 * MB)!;
    onTestFinished(group.remove);
    const dataDir = await makeDataDir();
    const now = Date.now() * 1000;
    const roomy = await startTessera({
      dataDir,
      args: ['--auth', 'none', '--tile-rows', '100000', '--memory-store-limit', '2G'],
    });
    await writeRows(roomy, { from: 0, until: ROWS }, (row) => now - 600_000_000 + row);
    await roomy.kill();

    const server = await startTessera({
      dataDir,
      args: ['--auth', 'none', '--memory-store-limit', '20M'],
      startMsMax: 120_000,
      started: (pid) => group.take(pid),
    });
    onTestFinished(server.dispose);
    expect(await rowsOf(server.query, COUNT)).toEqual([[`${ROWS}`, `${ROWS}`]]);
    const told = /"memory":(\{.*?\})/.exec(server.log())?.[1] ?? '{}';
    expect(JSON.parse(told)).toMatchObject({ memoryStore: '20 MB', sealing: '128 MB' });
    expect(Number.parseInt(JSON.parse(told).process, 10)).toBeLessThanOrEqual(768);
    await server.dispose();
    expect(group.hasKilled()).toBe(false);
  },
);
