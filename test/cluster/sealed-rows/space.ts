/**
 * In a cluster with several shards, tiles with a high write rate are also cut in space, so that
 * several members share the load of a table.
 */
import { WriteRecordsCommand } from '@aws-sdk/client-timestream-write';
import { beforeAll, describe, expect, it } from 'vitest';
import {
  type ClockedServer,
  clockedServerOf,
  createDatabase,
  point,
  retention,
} from '../../support/servers/clocked-server.ts';
import { CLUSTER_ZONES } from '../../support/servers/cluster.ts';
import { metric } from '../../support/servers/metric.ts';
import type { Tessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';
import { writeWhileCut } from '../../support/workloads/write-while-cut.ts';
import { advance, cluster } from '../shared-cluster.ts';
import { TILE_ROWS } from './settings.ts';

const HOUR = 3_600_000;
/** Number of rows in one request. */
const MOMENT_ROWS = 100;

describe('a tile with a high write rate', () => {
  let clocked: ClockedServer;
  beforeAll(async () => {
    const member = cluster.member('a');
    await createDatabase(member);
    clocked = { ...clockedServerOf(member), advance };
  });

  it('is cut in space, and then several members share its load', async () => {
    const members = CLUSTER_ZONES.map((zone) => cluster.member(zone));
    const taken = () =>
      Promise.all(members.map(({ url }) => metric(url, 'tessera_memory_rows_written_total')));
    const startMs = (await clocked.now()) - HOUR;
    let moments = 0;
    /** Writes rows with the same timestamp, each in its own series. */
    const writeMoment = async (member: Tessera) => {
      const moment = moments++;
      const Records = Array.from({ length: MOMENT_ROWS }, (_, at) => ({
        Dimensions: [{ Name: 'host', Value: `h${at}` }],
        MeasureName: `m${at % 20}`,
        MeasureValueType: 'BIGINT' as const,
        MeasureValue: String(moment * MOMENT_ROWS + at),
        Time: String(startMs + moment),
      }));
      await member.write.send(
        new WriteRecordsCommand({ DatabaseName: 'labs', TableName: 'wide', Records }),
      );
    };
    /** The number of rows with the next timestamp that each owner will receive. */
    const sharesOfNext = async () => {
      const before = await taken();
      await writeMoment(members[0]!);
      const shares = (await taken()).map((rows, at) => rows - before[at]!);
      expect(shares.reduce((sum, rows) => sum + rows)).toBe(MOMENT_ROWS);
      return shares.filter((rows) => rows > 0);
    };
    /** The tiles, side by side in space, that will take the next rows. */
    const tilesOfNext = async () => {
      const sql = `SELECT * FROM labs.wide WHERE time >= from_milliseconds(${startMs + moments})`;
      return Number(/(\d+) of \d+ tiles/.exec(await clocked.explain(sql))?.[1]);
    };

    await clocked.createTable('wide');
    expect(await tilesOfNext()).toBe(1);
    expect(await sharesOfNext()).toEqual([MOMENT_ROWS]);
    const loaded = async () => {
      await Promise.all(members.map(writeMoment));
      await advance('1s');
      return await tilesOfNext();
    };
    await expect.poll(loaded, { timeout: 30_000 }).toBeGreaterThan(2);
    // One member may own all shards until the others have been there for a while.
    const owners = async () => (await sharesOfNext()).length;
    await expect.poll(owners, { timeout: 30_000, interval: 500 }).toBeGreaterThan(1);

    const rows = moments * MOMENT_ROWS;
    const value = 'measure_value::bigint';
    const sql = `SELECT count(*), count(DISTINCT ${value}), min(${value}), max(${value}) FROM labs.wide`;
    for (const { query } of members) {
      expect(await rowsOf(query, sql)).toEqual([[rows, rows, 0, rows - 1].map(String)]);
    }
  });

  it('writes and queries continue while tiles are cut and split', async () => {
    const { rows, tiles, tilesOfOneMeasure } = await writeWhileCut(clocked);
    expect(tiles).toBeGreaterThan(rows / TILE_ROWS / 4);
    // Tiles that are pruned by measure name are adjacent to the others in space.
    expect(tilesOfOneMeasure).toBeLessThan(tiles);
  });

  it.each(['REQUIRED', 'OPTIONAL'] as const)(
    'a customer-defined partition key prunes tiles after a split in space: %s',
    async (EnforcementInRecord) => {
      const table = EnforcementInRecord.toLowerCase();
      await clocked.createTable(table, {
        ...retention(12, 30),
        Schema: {
          CompositePartitionKey: [{ Type: 'DIMENSION', Name: 'host', EnforcementInRecord }],
        },
      });
      const now = await clocked.now();
      const hosts = Array.from({ length: 50 }, (_, at) => `h${at}`);
      const of = (ms: number) => hosts.map((host) => point(host, now + ms, 1));
      const full = TILE_ROWS / hosts.length;
      await clocked.write(table, Array.from({ length: full }, (_, ms) => of(ms)).flat());
      await clocked.advance('1s'); // A full tile with a high write rate is cut in time, and the upper tile is cut in space.
      await clocked.write(table, of(full));
      const above = `SELECT count(*) FROM labs.${table} WHERE time >= from_milliseconds(${now + full})`;
      const tiles = async (sql: string) => {
        const plan = await clocked.explain(sql);
        const [, read, all] = /: (\d+) of (\d+) tiles/.exec(plan) ?? [];
        return { read: Number(read), all: Number(all), plan };
      };
      const every = await tiles(above);
      expect(every.read).toBeGreaterThan(2);
      const one = await tiles(`${above} AND host = 'h7'`);
      expect(one.plan).toContain('host in [h7]');
      expect(one.read).toBeLessThanOrEqual(2); // a cut may go through the series of a host
      expect(one.all).toBe(every.all);
      expect(await clocked.rows(`${above} AND host = 'h7'`)).toEqual([['1']]);
      expect(await clocked.rows(`SELECT count(*) FROM labs.${table} WHERE host = 'h7'`)).toEqual([
        [`${full + 1}`],
      ]);
      await clocked.advance('14h');
      await expect.poll(() => clocked.metric('tessera_memory_rows')).toBe(0);
      expect(await clocked.rows(`SELECT count(*) FROM labs.${table} WHERE host = 'h7'`)).toEqual([
        [`${full + 1}`],
      ]);
      const totals = `SELECT count(*), sum(measure_value::bigint) FROM labs.${table}`;
      const rows = `${TILE_ROWS + hosts.length}`;
      expect(await clocked.rows(totals)).toEqual([[rows, rows]]);
      if (EnforcementInRecord === 'REQUIRED') return;
      const bare = {
        ...point('x', now + 13 * HOUR, 5),
        Dimensions: [{ Name: 'site', Value: 's' }],
      };
      await clocked.write(table, [bare]);
      expect(await clocked.rows(`SELECT site FROM labs.${table} WHERE host IS NULL`)).toEqual([
        ['s'],
      ]);
      await clocked.advance('14h');
      expect(await clocked.rows(`SELECT site FROM labs.${table} WHERE host IS NULL`)).toEqual([
        ['s'],
      ]);
    },
  );
});
