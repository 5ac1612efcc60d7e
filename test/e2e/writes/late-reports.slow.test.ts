/**
 * Tests late records that lose under the version rule. They are acknowledged, and then listed in a
 * report at the table's configured location: at once if they lose to a row in memory, or when their
 * tile is sealed if they lose to a row in an object.
 */
import { existsSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import {
  CreateBatchLoadTaskCommand,
  DescribeBatchLoadTaskCommand,
} from '@aws-sdk/client-timestream-write';
import { afterEach, expect, test } from 'vitest';
import {
  type ClockedServer,
  point,
  retention,
  startClockedServer,
} from '../../support/servers/clocked-server.ts';

const HOUR = 3_600_000;
let clocked: ClockedServer | undefined;
afterEach(async () => {
  await clocked?.server.dispose();
  clocked = undefined;
});

const LOWER = (version: number, existing: number) =>
  `The record version ${version} is lower than the existing version ${existing}. A higher version ` +
  'is required to update the measure value.';
const SAME =
  'A record already exists with the same time, dimensions, measure name, and record version. ' +
  'A higher record version must be specified in order to update the measure value. ' +
  'Specifying record version is supported by the latest SDKs.';

async function startWith(location: object | undefined): Promise<ClockedServer> {
  clocked = await startClockedServer({});
  await clocked.createTable('late', {
    ...retention(1, 30),
    MagneticStoreWriteProperties: {
      EnableMagneticStoreWrites: true,
      ...(location && { MagneticStoreRejectedDataLocation: { S3Configuration: location } }),
    },
  });
  return clocked;
}

interface Report {
  readonly errors: readonly {
    readonly reason: string;
    readonly records: readonly { readonly measureValue: string; readonly time: string }[];
  }[];
}

/** The reason, value and time in ms of all records in reports that are not among `before`. */
async function reported(of: ClockedServer, before: readonly string[]) {
  const keys = (await of.bucketFiles('lost-rows')).filter((key) => !before.includes(key));
  const records: [reason: string, value: string, timeMs: number][] = [];
  for (const key of keys) {
    const text = await readFile(join(of.server.dataDir, 'buckets', 'lost-rows', key), 'utf8');
    for (const { reason, records: some } of (JSON.parse(text) as Report).errors) {
      for (const { measureValue, time } of some) {
        records.push([reason, measureValue, Number(BigInt(time) / 1_000_000n)]);
      }
    }
  }
  return { keys, records };
}

test("are reported under the table's bucket and prefix", async () => {
  const world = await startWith({ BucketName: 'lost-rows', ObjectKeyPrefix: 'of/late' });
  const now = await world.now();
  const late = now - 48 * HOUR;
  const values = async () =>
    (await world.rows('SELECT measure_value::bigint FROM labs.late ORDER BY time')).flat();
  await world.write(
    'late',
    [10, 20, 30].map((value, at) => point('a', late + at, value, 5)),
  );
  await world.write('late', [point('a', now, 1, 5)]);

  // These records meet the winner in memory. A repeated record is not reported.
  await world.write('late', [point('a', late, 11, 5), point('a', late, 10, 5)]);
  await world.write('late', [point('a', late, 10, 4), point('a', late + 1, 22, 4)]);
  await world.advance('1s');
  const atOnce = await reported(world, []);
  expect(atOnce.keys).toHaveLength(1); // of two requests
  expect(atOnce.keys[0]).toMatch(/^of\/late\/labs\/late\/[^/:]+_[0-9A-F]{32}\.json$/);
  expect(atOnce.records).toEqual([
    [SAME, '11', late],
    [LOWER(4, 5), '10', late],
    [LOWER(4, 5), '22', late + 1],
  ]);
  expect(await values()).toEqual(['10', '20', '30', '1']);

  // These records meet the winner in an object, because the rows above are sealed by now.
  await world.advance('2h');
  expect((await world.objects('tiles/')).length).toBeGreaterThan(0);
  await world.write('late', [point('b', await world.now(), 2, 5)]);
  await world.write('late', [point('a', late, 12, 5), point('a', late + 2, 33, 4)]);
  await world.write('late', [point('a', late + 1, 21, 6)]);
  const after = ['10', '21', '30', '1', '2'];
  expect(await values()).toEqual(after);
  await world.advance('20m');
  const atMerge = await reported(world, atOnce.keys);
  expect([...atMerge.records].sort((x, y) => x[2] - y[2])).toEqual([
    [SAME, '12', late],
    [LOWER(4, 5), '33', late + 2],
  ]);
  expect(await values()).toEqual(after);
  expect(await world.metric('tessera_memory_rows')).toBe(1);

  expect(await world.metric('tessera_magnetic_records_rejected_total')).toBe(5);
});

test('are counted if the table has no report location', async () => {
  const world = await startWith(undefined);
  const late = (await world.now()) - 48 * HOUR;
  await world.write('late', [point('a', late, 10, 2)]);
  await world.write('late', [point('a', late, 11, 2)]);
  await world.advance('30m');
  await world.write('late', [point('a', late, 10, 1)]);
  await world.advance('30m');
  expect(await world.metric('tessera_magnetic_records_rejected_total')).toBe(2);
  expect(existsSync(join(world.server.dataDir, 'buckets', 'lost-rows'))).toBe(false);
  expect(await world.rows('SELECT measure_value::bigint FROM labs.late')).toEqual([['10']]);
});

test('are reported to a batch load, including those that lose to sealed rows', async () => {
  const world = await startWith(undefined);
  const late = (await world.now()) - 48 * HOUR;
  const sealed = Array.from({ length: 50 }, (_, at) => point('a', late + 1000 * at, at));
  await world.write('late', sealed);
  await world.advance('30m');
  expect(await world.metric('tessera_memory_rows')).toBe(0);
  // Of the series with sealed rows, one row is equal, one differs and one is new.
  const lines = [`a,${late},0`, `a,${late + 1000},7`, `a,${late + 500},8`, `b,${late},9`];
  expect(await load(world, lines)).toMatchObject({
    ProgressReport: { RecordsProcessed: 4, RecordsIngested: 3, RecordIngestionFailures: 1 },
  });
  expect(await world.metric('tessera_memory_rows')).toBe(2);
  expect(await world.rows('SELECT count(*), sum(measure_value::bigint) FROM labs.late')).toEqual([
    ['52', String((49 * 50) / 2 + 8 + 9)],
  ]);
});

/** Loads lines of host, time and value. */
async function load({ server, advance }: ClockedServer, lines: readonly string[]) {
  const directory = join(server.dataDir, 'buckets', 'files');
  await mkdir(directory, { recursive: true });
  await writeFile(join(directory, 'late.csv'), `host,time,load\n${lines.join('\n')}\n`);
  const { TaskId } = await server.write.send(
    new CreateBatchLoadTaskCommand({
      TargetDatabaseName: 'labs',
      TargetTableName: 'late',
      DataModelConfiguration: {
        DataModel: {
          TimeColumn: 'time',
          DimensionMappings: [{ SourceColumn: 'host' }],
          MixedMeasureMappings: [{ SourceColumn: 'load', MeasureValueType: 'BIGINT' }],
        },
      },
      DataSourceConfiguration: {
        DataSourceS3Configuration: { BucketName: 'files', ObjectKeyPrefix: 'late.csv' },
        DataFormat: 'CSV',
      },
      ReportConfiguration: {},
    }),
  );
  await advance('1s');
  const answer = await server.write.send(new DescribeBatchLoadTaskCommand({ TaskId }));
  return answer.BatchLoadTaskDescription;
}
