/**
 * A DELETE on one member removes rows from tiles that others own, and all members reflect it
 * immediately.
 */
import { randomBytes } from 'node:crypto';
import { beforeAll, describe, expect, it } from 'vitest';
import {
  type ClockedServer,
  clockedServerOf,
  createDatabase,
  point,
} from '../../support/servers/clocked-server.ts';
import { CLUSTER_ZONES } from '../../support/servers/cluster.ts';
import { tracesInCluster } from '../../support/servers/traces.ts';
import { rowsOf } from '../../support/sql/rows.ts';
import { advance, cluster } from '../shared-cluster.ts';

const HOSTS = 4;
const ROWS = 800;
const MINUTE = 60_000;

describe('DELETE in a cluster', () => {
  let clocked: ClockedServer;
  beforeAll(async () => {
    const member = cluster.member('a');
    // Another topic may have made it.
    await createDatabase(member).catch((error: Error) =>
      expect(error.name).toBe('ConflictException'),
    );
    clocked = { ...clockedServerOf(member), advance };
    await clocked.createTable('wrong');
    // The rows of the first day are in objects when those of the second one are still in memory.
    for (let day = 0; day < 2; day++) {
      const now = await clocked.now();
      const rows = Array.from({ length: ROWS }, (_, at) => {
        return point(`h${at % HOSTS}`, now - at * (MINUTE / 4), at);
      });
      await clocked.write('wrong', rows);
      if (day === 0) await advance('1d');
    }
  });

  it.each(CLUSTER_ZONES)('counts and deletes at member %s', async (zone) => {
    const host = `h${CLUSTER_ZONES.indexOf(zone)}`;
    const statement = `DELETE FROM labs.wrong WHERE host = '${host}' AND measure_value::bigint >= 8`;
    const { query } = cluster.member(zone);
    const taken = [[`${(2 * (ROWS - 8)) / HOSTS}`]];
    expect(await rowsOf(query, `EXPLAIN ${statement}`)).toEqual(taken);
    expect(await rowsOf(query, statement)).toEqual(taken);
    for (const each of CLUSTER_ZONES) {
      const left = `SELECT count(*) FROM labs.wrong WHERE host = '${host}'`;
      expect(await rowsOf(cluster.member(each).query, left)).toEqual([['4']]);
    }
  });

  it('keeps all other rows, whatever happens to their tiles', async () => {
    await advance('1d');
    const sql = 'SELECT host, count(*) FROM labs.wrong GROUP BY host ORDER BY host';
    for (const zone of CLUSTER_ZONES) {
      const rows = await rowsOf(cluster.member(zone).query, sql);
      expect(rows).toEqual([...[0, 1, 2].map((at) => [`h${at}`, '4']), ['h3', `${ROWS / 2}`]]);
    }
  });

  it('leaves no trace of rows that are deleted permanently', async () => {
    // Compression leaves strings without repetition unchanged.
    const secret = randomBytes(40).toString('base64url');
    const write = async () => {
      const now = await clocked.now();
      const rows = Array.from({ length: ROWS }, (_, at) => point(`h${at % HOSTS}`, now - at, at));
      await clocked.write('people', [...rows, point(secret, now, 0)]);
    };
    await clocked.createTable('people');
    await write();
    await advance('1d');
    await write();
    // All processes that read the objects have copies of them.
    const sum = 'SELECT count(*), approx_percentile(measure_value::bigint, 1) FROM labs.people';
    const answers = () =>
      Promise.all(CLUSTER_ZONES.map((zone) => rowsOf(cluster.member(zone).query, sum)));
    await answers();
    const before = await tracesInCluster(cluster, secret);
    for (const trace of [/^file /, /^object /, /^stream /]) {
      expect(before).toContainEqual(expect.stringMatching(trace));
    }
    const statement = `DELETE FROM labs.people WHERE host = '${secret}' PERMANENTLY`;
    expect(await rowsOf(cluster.member('b').query, statement)).toEqual([['2']]);
    for (const zone of CLUSTER_ZONES) {
      const done = '"table":"labs.people","seconds":';
      await expect.poll(() => cluster.member(zone).log(), { timeout: 60_000 }).toContain(done);
    }
    const traces = () => tracesInCluster(cluster, secret);
    expect((await traces()).filter((trace) => !trace.includes('/worker-'))).toEqual([]);
    // Workers look for copies of deleted objects every ten minutes, and when they start.
    for (const [at, worker] of cluster.workers.entries()) {
      await worker.kill();
      await cluster.startWorker(at);
    }
    await expect.poll(traces).toEqual([]);
    expect(await answers()).toEqual(CLUSTER_ZONES.map(() => [[`${2 * ROWS}`, `${ROWS - 1}`]]));
  });
});
