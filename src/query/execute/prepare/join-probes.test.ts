/** Tests joins that are pruned by the keys of a lookup table, while that table changes. */
import { expect, test } from 'vitest';
import { type Database, withDatabase } from '../../../../test/differential/database.ts';

const JOIN = `SELECT d.id, count(r.time) FROM iot.devices d LEFT JOIN iot.readings r ON r.id = d.id
  WHERE d.site = 'north' GROUP BY 1`;

async function createTables(database: Database): Promise<void> {
  await database.execute(`CREATE TABLE iot.devices (id varchar, site varchar, PRIMARY KEY (id))
    WITH (lookup = true)`);
  await database.execute(`CREATE TABLE iot.readings AS
    SELECT now() - 1h AS time, id, 1.5 AS v FROM (VALUES 'a', 'b', 'c') AS t (id)`);
  await database.seal('readings', { cut: true });
  await moveNorth(database, 'a');
}

/** Makes this device the only one in the north. */
function moveNorth(database: Database, id: string): Promise<void> {
  return database.execute(`INSERT INTO iot.devices
    SELECT id, IF(id = '${id}', 'north', 'south') AS site FROM (VALUES 'a', 'b', 'c') AS t (id)
    ON CONFLICT DO UPDATE`);
}

/** Does the same with a plain write, which a snapshot sees as soon as it is stored. */
function writeNorth(database: Database, id: string, version: number): Promise<void> {
  const records = ['a', 'b', 'c'].map((each) => ({
    Dimensions: [{ Name: 'id', Value: each }],
    MeasureName: 'metrics',
    MeasureValueType: 'MULTI',
    MeasureValues: [{ Name: 'site', Type: 'VARCHAR', Value: each === id ? 'north' : 'south' }],
    Time: `${database.world.clock.nowMs()}`,
  }));
  return database.write('devices', records, 2 ** 52 + version);
}

/** Either device may be the one in the north, but each has had its reading all the time. */
const ONE_READING = { rows: [[expect.any(String), '1']] };

test('a join is pruned if the lookup table does not change', () =>
  withDatabase(async (database) => {
    await createTables(database);
    let requests = 0;
    database.fleet.reach = async () => void requests++;
    for (const executor of ['default', 'remote'] as const) {
      const { result, fastPaths } = await database.trace(JOIN, executor);
      expect(result).toMatchObject({ rows: [['a', '1']] });
      expect(fastPaths).toContain('join_pruning');
    }
    // One request is for the probe and one for the statement, which is not prepared a second time.
    expect(requests).toBe(2);
  }));

test('a key that is added after the probe finds its rows', () =>
  withDatabase(async (database) => {
    await createTables(database);
    database.duringNextFetch(() => writeNorth(database, 'b', 1));
    expect(await database.query(JOIN, 'remote')).toMatchObject(ONE_READING);
  }));

test('a key that is added after the probe, and removed after the snapshot, finds its rows', () =>
  withDatabase(async (database) => {
    await createTables(database);
    database.duringNextFetch(async () => {
      await writeNorth(database, 'b', 1);
      database.duringNextFetch(() => writeNorth(database, 'a', 2));
    });
    expect(await database.query(JOIN, 'remote')).toMatchObject(ONE_READING);
  }));

test('a key that is removed between the read barrier and the probe finds its rows', () =>
  withDatabase(async (database) => {
    await createTables(database);
    database.fleet.duringBarrier = () => moveNorth(database, 'b');
    expect(await database.query(JOIN, 'remote')).toMatchObject(ONE_READING);
  }));
