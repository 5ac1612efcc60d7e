/**
 * Reads tables through the Iceberg catalog with an independent engine, unmodified PyIceberg from
 * PyPI. After any change to the rows, it must see the same rows as a query.
 */
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { needs } from '../harness/needs.ts';
import {
  ICEBERG_PACKAGES,
  type IcebergReader,
  type Read,
  startReader,
} from '../support/clients/iceberg-reader.ts';
import { pythonPackages } from '../support/clients/installed-tools.ts';
import { seededRandom } from '../support/seeded-random.ts';
import {
  type ClockedServer,
  point,
  retention,
  startClockedServer,
} from '../support/servers/clocked-server.ts';
import { testSeed } from '../support/test-seed.ts';
import { FLEET_TILE_ROWS, hostOf, retile, writeFleet } from '../support/workloads/retiled-table.ts';

const HOUR = 3_600_000;
const STEPS = 8;

describe('PyIceberg', needs('python'), () => {
  let clocked: ClockedServer;
  let packages: NodeJS.ProcessEnv = {};
  let reader: IcebergReader | undefined;

  beforeAll(async () => {
    packages = pythonPackages(ICEBERG_PACKAGES);
    clocked = await startClockedServer({
      tileRows: 60,
      args: ['--snapshot-age', '0', '--resident-tiles', '0'],
    });
  }, 300_000);

  afterAll(async () => {
    reader?.stop();
    await clocked.server.dispose();
  });

  test('sees the same rows as a query, and each snapshot is immutable', async () => {
    const random = seededRandom(testSeed);
    await clocked.createTable('rows', {
      ...retention(1, 2),
      MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
    });
    reader = startReader(clocked.server, 'labs.rows', packages);
    const { read } = reader;
    // Clients keep sending the original name of this column.
    let column = 'host';
    const answered = async () => {
      const sql = `SELECT ${column}, to_nanoseconds(time), measure_value::bigint FROM labs.rows`;
      return (await clocked.rows(sql)).map((row) => row.join(' ')).sort();
    };
    const seen = ({ rows }: Read, name = column) =>
      rows
        .map((row) => {
          const nanos = BigInt(row['time'] ?? 0) * 1000n + BigInt(row['ts_nanoseconds_time'] ?? 0);
          return `${row[name]} ${nanos} ${row['measure_value::bigint']}`;
        })
        .sort();
    const moments: { snapshot: number; column: string; rows: readonly string[] }[] = [];
    let version = 1;
    for (let step = 0; step < STEPS; step++) {
      const now = await clocked.now();
      const oldest = random.integer(3) === 0 ? 40 * HOUR : HOUR / 2;
      const records = Array.from({ length: 1 + random.integer(80) }, () => {
        const timeMs = now - random.integer(Math.min(oldest, 40 * HOUR) / 60_000) * 60_000;
        const nanos = BigInt(timeMs) * 1_000_000n + BigInt(random.integer(2) * 7);
        const host = `host ${random.integer(3)}`;
        return {
          ...point(host, timeMs, random.integer(1000), version),
          Time: `${nanos}`,
          TimeUnit: 'NANOSECONDS' as const,
        };
      });
      // If records of a request have the same key, only the first of them is stored.
      const keyOf = (record: (typeof records)[number]) =>
        JSON.stringify([record.Dimensions, record.Time]);
      const first = new Map(records.toReversed().map((record) => [keyOf(record), record]));
      await clocked.write('rows', [...first.values()]);
      version += 1;
      const where = `WHERE ${column} = 'host ${random.integer(3)}' AND measure_value::bigint < 400`;
      const changes = ['DELETE FROM labs.rows', 'UPDATE labs.rows SET measure_value::bigint = 500'];
      const change = changes[random.integer(4)];
      if (change !== undefined) await clocked.rows(`${change} ${where}`);
      if (step % 3 === 1) {
        await clocked.rows(`ALTER TABLE labs.rows RENAME COLUMN ${column} TO host_${step}`);
        column = `host_${step}`;
      }
      // In the end some rows have expired, and others in the same files have not.
      const by = step === STEPS - 1 ? '20h' : ['', '10m', '2h', '9h'][random.integer(4)];
      if (by) await clocked.advance(by);
      const moment = await read();
      const rows = await answered();
      expect(seen(moment), `step ${step}`).toEqual(rows);
      if (step === STEPS - 1) expect(moment.deleted).toBeGreaterThan(0);
      moments.push({ snapshot: moment.snapshot, column, rows });
    }
    for (const { snapshot, column: name, rows } of moments) {
      expect(seen(await read(snapshot), name)).toEqual(rows);
    }
  }, 300_000);

  test('sees the rows of a re-tiled table, without those that are deleted', async () => {
    const fleet = await startClockedServer({ tileRows: FLEET_TILE_ROWS });
    const { read, stop } = startReader(fleet.server, 'labs.fleet', packages);
    onTestFinished(async () => {
      stop();
      await fleet.server.dispose();
    });
    await writeFleet(fleet, 'fleet');
    await retile(fleet, 'fleet');
    await fleet.rows(`DELETE FROM labs.fleet WHERE host = '${hostOf(7)}'`);
    const sql = 'SELECT host, to_milliseconds(time), measure_value::bigint FROM labs.fleet';
    const seen = (await read()).rows.map(
      (row) => `${row['host']} ${Number(row['time']) / 1000} ${row['measure_value::bigint']}`,
    );
    expect(seen.sort()).toEqual((await fleet.rows(sql)).map((row) => row.join(' ')).sort());
  }, 300_000);

  test('sees exactly the rows of a period, wherever they are', async () => {
    const late = { MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true } };
    await clocked.createTable('days', { ...retention(1, 30), ...late });
    const day = new Date((await clocked.now()) - 72 * HOUR).toISOString().slice(0, 10);
    const times = Array.from({ length: 140 }, (_, at) => Date.parse(day) + (at / 2 - 21) * HOUR);
    await clocked.write(
      'days',
      times.map((timeMs) => point('a', timeMs, 1)),
    );
    await clocked.advance('11m');
    // These stay hot, and overlap the objects at both ends of the day.
    const corrected = times.filter((_, at) => at % 7 === 0);
    await clocked.write(
      'days',
      corrected.map((timeMs) => point('a', timeMs, 2, 2)),
    );
    for (const [period, hours] of [
      [day, 24],
      [`${day}-00`, 1],
    ] as const) {
      reader?.stop();
      reader = startReader(clocked.server, `labs.days~${period}`, packages);
      const { rows, deleted } = await reader.read();
      const expected = times
        .filter((timeMs) => timeMs >= Date.parse(day) && timeMs < Date.parse(day) + hours * HOUR)
        .map((timeMs) => `${timeMs * 1000} ${corrected.includes(timeMs) ? 2 : 1}`);
      const seen = rows.map((row) => `${row['time']} ${row['measure_value::bigint']}`);
      expect(seen.sort()).toEqual(expected);
      expect(deleted).toBeGreaterThan(0);
    }
  }, 300_000);
});
