/** Batch load tasks from the request to stored rows and reports, without a process of its own. */
import { Registry } from 'prom-client';
import { beforeEach, describe, expect, test } from 'vitest';
import { withoutObjects } from '../../../test/support/components/bulk-loads.ts';
import { OWNER, START_MS } from '../../../test/support/components/new-catalog.ts';
import {
  CONTEXT,
  type IngestWorld,
  newIngest,
} from '../../../test/support/components/new-ingest.ts';
import { contentOf } from '../../../test/support/contracts/buckets-contract.ts';
import { FaultyDisk } from '../../../test/support/faults/faulty-disk.ts';
import { seededRandom } from '../../../test/support/seeded-random.ts';
import type { OperationDeps } from '../../api/timestream/operation.ts';
import { OPERATIONS } from '../../api/timestream/operations/table.ts';
import type { BatchLoadEntry } from '../../catalog/api.ts';
import type { DiskFile } from '../../host/files/disk.ts';
import { systemTimers } from '../../host/timers.ts';
import {
  BucketError,
  type Buckets,
  DirectoryBuckets,
  withEncryptionFallback,
} from '../../substrate/buckets/api.ts';
import { BatchLoadScheduler, type BatchLoadSchedulerOptions } from './batch-load-scheduler.ts';

const OLD_MS = START_MS - 400 * 86_400_000;

let world: IngestWorld;
let disk: FaultyDisk;
let buckets: DirectoryBuckets;
/** The clock that never jumps. */
let elapsedMs = 0;
const sleep = async (ms: number) => {
  elapsedMs += 1000 * ms;
};

beforeEach(async () => {
  world = await newIngest();
  disk = new FaultyDisk();
  buckets = await DirectoryBuckets.open({
    directory: '/buckets',
    disk,
    random: seededRandom(1),
    hasCapacity: () => true,
  });
  await buckets.create('files');
});

function newKeeper(changes: Partial<BatchLoadSchedulerOptions> = {}): BatchLoadScheduler {
  return new BatchLoadScheduler({
    catalog: world.catalog,
    ingest: world.ingest,
    bulkLoads: withoutObjects(world),
    buckets: () => buckets,
    creatorOf: () => OWNER,
    clock: { nowMs: () => world.clock.nowMs(), elapsedMs: () => elapsedMs },
    timers: systemTimers,
    excessBytes: () => 0,
    isOurs: () => true,
    registry: new Registry(),
    logger: {
      info: () => {},
      error: ({ err }: { err: unknown }) => {
        throw err;
      },
    },
    ...changes,
  });
}

async function call(name: string, request: object) {
  const parts = { ...world, buckets: () => buckets } as unknown as OperationDeps;
  const handler = OPERATIONS[name]!.make(parts);
  return JSON.parse(String(await handler(Buffer.from(JSON.stringify(request)), CONTEXT)));
}

const MULTI = {
  TimeColumn: 'time',
  DimensionMappings: [{ SourceColumn: 'host' }],
  MultiMeasureMappings: {
    TargetMultiMeasureName: 'load',
    MultiMeasureAttributeMappings: [{ SourceColumn: 'cpu' }],
  },
};

function requestOf(DataModel: object, changes: object = {}, CsvConfiguration?: object) {
  return {
    DataModelConfiguration: { DataModel },
    DataSourceConfiguration: {
      DataSourceS3Configuration: { BucketName: 'files', ObjectKeyPrefix: 'in/' },
      DataFormat: 'CSV',
      CsvConfiguration,
    },
    ReportConfiguration: {
      ReportS3Configuration: { BucketName: 'reports', ObjectKeyPrefix: 'errors/' },
    },
    TargetDatabaseName: 'iot',
    TargetTableName: 'sensors',
    ...changes,
  };
}

async function create(...options: Parameters<typeof requestOf>): Promise<string> {
  return (await call('CreateBatchLoadTask', requestOf(...options))).TaskId;
}

async function describeTask(TaskId: string) {
  return (await call('DescribeBatchLoadTask', { TaskId })).BatchLoadTaskDescription;
}

async function put(content: string | Uint8Array, key = 'in/a.csv'): Promise<void> {
  await buckets.put('files', key, Buffer.from(content));
}

/** Loads what is in the bucket. The report is that of the files, by their reasons. */
async function load(...options: Parameters<typeof requestOf>) {
  const id = await create(...options);
  await newKeeper().settle();
  const task = await describeTask(id);
  const { ProgressReport: progress } = task;
  const chunks: Uint8Array[] = [];
  if (task.TaskStatus === 'FAILED') {
    const content = buckets.read('reports', `errors/${id}/error-report.json`);
    for await (const chunk of content) chunks.push(chunk);
  }
  const report = chunks.length === 0 ? undefined : JSON.parse(String(Buffer.concat(chunks)));
  const rows = world.rows().map(({ version: _, ...row }) => row);
  return { id, task, progress, report, rows };
}

const nanos = (ms: number) => BigInt(ms) * 1_000_000n;

describe('a file with multi-measure records', () => {
  const model = {
    ...MULTI,
    DimensionMappings: [
      { SourceColumn: 'host', DestinationColumn: 'machine' },
      { SourceColumn: 'zone' },
    ],
    MultiMeasureMappings: {
      TargetMultiMeasureName: 'load',
      MultiMeasureAttributeMappings: [
        { SourceColumn: 'cpu', TargetMultiMeasureAttributeName: 'usage' },
        { SourceColumn: 'n', MeasureValueType: 'BIGINT' },
        { SourceColumn: 'on', MeasureValueType: 'BOOLEAN' },
        { SourceColumn: 'note', MeasureValueType: 'VARCHAR' },
        { SourceColumn: 'seen', MeasureValueType: 'TIMESTAMP' },
      ],
    },
  };

  test('becomes rows of all types, also far in the past, without the values that are missing', async () => {
    await put(
      'note,time,host,zone,cpu,n,on,seen,unused\r\n' +
        `"a ""b""\r\nc",${START_MS},h1,z,1.5,9007199254740993,True,${OLD_MS},x\r\n` +
        `é,${OLD_MS},h2,,-2e3,7.0,false,,\r\n\r\n`,
    );
    const { task, progress, rows } = await load(model);
    expect(task.TaskStatus, task.ErrorMessage).toBe('SUCCEEDED');
    expect(progress).toMatchObject({ RecordsProcessed: 2, RecordsIngested: 2, ParseFailures: 0 });
    expect(rows.toSorted((a, b) => (a['time']! < b['time']! ? 1 : -1))).toEqual([
      {
        measure_name: 'load',
        machine: 'h1',
        zone: 'z',
        time: nanos(START_MS),
        usage: 1.5,
        n: 9007199254740993n,
        on: true,
        note: 'a "b"\r\nc',
        seen: nanos(OLD_MS),
      },
      {
        measure_name: 'load',
        machine: 'h2',
        time: nanos(OLD_MS),
        usage: -2000,
        n: 7n,
        on: false,
        note: 'é',
      },
    ]);
  });

  test('takes measure names from a column, and the version from the task', async () => {
    await put(
      `time,host,kind,cpu\n${START_MS / 1000 - 0.123},h,a,1\n${START_MS / 1000 - 0.123},h,b,2`,
    );
    const RecordVersion = 5;
    const named = { ...MULTI, TimeUnit: 'SECONDS', MeasureNameColumn: 'kind' };
    const { task } = await load(named, { RecordVersion });
    expect(task).toMatchObject({ TaskStatus: 'SUCCEEDED', RecordVersion });
    expect(world.rows()).toMatchObject([
      { measure_name: 'a', cpu: 1, version: 5n, time: nanos(START_MS - 123) },
      { measure_name: 'b', cpu: 2, version: 5n },
    ]);
  });
});

test('a file with mixed measures becomes a record for each mapping that is for the row', async () => {
  await put(
    `time,host,kind,cpu,note\n${START_MS},h,a,1,x\n${START_MS},h,b,2,y\n${START_MS},h,c,3,`,
  );
  const MixedMeasureMappings = [
    { MeasureName: 'a', SourceColumn: 'cpu', MeasureValueType: 'DOUBLE' },
    {
      MeasureName: 'b',
      SourceColumn: 'note',
      TargetMeasureName: 'text',
      MeasureValueType: 'VARCHAR',
    },
    {
      MeasureName: 'b',
      TargetMeasureName: 'both',
      MeasureValueType: 'MULTI',
      MultiMeasureAttributeMappings: [{ SourceColumn: 'cpu', MeasureValueType: 'BIGINT' }],
    },
  ];
  const { MultiMeasureMappings: _, ...rest } = MULTI;
  const model = { ...rest, MeasureNameColumn: 'kind', MixedMeasureMappings };
  const { progress, rows, report } = await load(model);
  expect(progress).toMatchObject({ RecordsProcessed: 4, RecordsIngested: 3, ParseFailures: 1 });
  expect(rows).toMatchObject([
    { measure_name: 'a', 'measure_value::double': 1 },
    { measure_name: 'text', 'measure_value::varchar': 'y' },
    { measure_name: 'both', cpu: 2n },
  ]);
  expect(report.fileErrors[0].errors).toEqual([
    { reason: "No mapping has the measure name 'c'.", lineRanges: [[4, 4]] },
  ]);
});

describe('files as people have them', () => {
  const text = (separator: string) =>
    `time,host,cpu\r\n${START_MS},hé,1\r\n`.replaceAll(',', separator);

  test.each<[string, string | Uint8Array]>([
    ['a byte-order mark', `\ufeff${text(',')}`],
    ['semicolons', text(';')],
    ['tabs', text('\t')],
    ['UTF-16', Buffer.from(`\ufeff${text(',')}`, 'utf16le')],
    ['UTF-16 and no mark', Buffer.from(text(';'), 'utf16le')],
    ['a separator too many in its rows', text(',').replace(',1\r', ',1,\r')],
    ['rows without any value', text(',').replace('cpu\r\n', 'cpu\r\n  \r\n,,\r\n,,,,\r\n')],
    ['the separator for Excel', `sep=;\r\n${text(';')}`],
    ['zeros behind the text', `${text(',')}\u001A\0\0`],
  ])('are read with %s', async (_, content) => {
    await put(content);
    const { task, rows } = await load(MULTI);
    expect(task.TaskStatus, task.ErrorMessage).toBe('SUCCEEDED');
    expect(rows).toMatchObject([{ host: 'hé', cpu: 1, time: nanos(START_MS) }]);
  });

  test.each<[string, string | Uint8Array, RegExp]>([
    ['Latin-1', Buffer.from(text(','), 'latin1'), /not UTF-8/],
    ['gzip', Buffer.from('1f8b0800', 'hex'), /cannot be unpacked/],
    ['decimal commas', text(';').replace(';1\r', ';1,5\r'), /"1,5".*need a point/],
    ['other columns', text(',').replace('host', 'Host'), /no column 'host'.*'Host'/],
    ['spaces', text(',').replaceAll(',', ', '), /' host'.*TrimWhiteSpace leaves out/],
    ['dates', text(',').replace(String(START_MS), '2024-01-01'), /"2024-01-01".*milliseconds/],
    ['a row that is too long', text(',').replace(',1\r', ',1,2\r'), /4 columns.*header has 3/],
  ])('are refused with a reason if they have %s', async (_, content, reason) => {
    await put(content);
    const { task, report, rows } = await load(MULTI);
    expect(task.TaskStatus).toBe('FAILED');
    expect(report.fileErrors[0]).toMatchObject({
      fileName: 'in/a.csv',
      errors: [{ reason: expect.stringMatching(reason) }],
    });
    expect(rows).toEqual([]);
  });

  test('keep the separator that the task names', async () => {
    await put(text(';'));
    const { report } = await load(MULTI, {}, { ColumnSeparator: ',' });
    expect(report.fileErrors[0].errors[0].reason).toMatch(/Its columns are 'time;host;cpu'/);
  });

  test('have other quotes, escapes, nulls and spaces', async () => {
    await put(`time|host|cpu\n ${START_MS} | 'a|\\'b' | n/a\n${START_MS + 1}|'c'|2`);
    const csv = { QuoteChar: "'", EscapeChar: '\\', NullValue: 'n/a', TrimWhiteSpace: true };
    const { report, rows } = await load(MULTI, {}, { ...csv, ColumnSeparator: '|' });
    expect(report.fileErrors[0].errors).toEqual([
      { reason: 'All measures of the row are missing.', lineRanges: [[2, 2]] },
    ]);
    expect(rows).toMatchObject([{ host: 'c', cpu: 2 }]);
  });
});

test('the report has the lines of each reason, and good rows are stored', async () => {
  const future = START_MS + 86_400_000;
  await put(
    `time,host,cpu\n${future},a,1\n${future},b,1\n${START_MS},c,1\n${START_MS},c,2\n` +
      `${START_MS},"d\nd",x\n${future},e,1\n`,
  );
  await put('nothing to map\n', 'in/b.csv');
  await put('', 'in/empty.csv');
  const { id, task, progress, report, rows } = await load(MULTI);
  expect(rows).toMatchObject([{ host: 'c', cpu: 1 }]);
  expect(progress).toEqual({
    RecordsProcessed: 6,
    RecordsIngested: 1,
    ParseFailures: 1,
    RecordIngestionFailures: 4,
    FileFailures: 1,
    BytesMetered: expect.any(Number),
  });
  expect(task.ErrorMessage).toBe(
    'Not loaded: 1 file and 5 records. The error report is ' +
      `s3://reports/errors/${id}/error-report.json.`,
  );
  const outside = 'The record timestamp is outside the time range of the data ingestion window.';
  expect(report).toMatchObject({ taskId: id, taskErrors: [] });
  expect(report.fileErrors.map(({ fileName }: { fileName: string }) => fileName)).toEqual([
    'in/a.csv',
    'in/b.csv',
  ]);
  const { errors } = report.fileErrors[0];
  expect(errors).toContainEqual({
    reason: outside,
    lineRanges: [
      [2, 3],
      [8, 8],
    ],
  });
  expect(errors).toContainEqual({
    reason: expect.stringMatching(/^A record already exists/),
    lineRanges: [[5, 5]],
  });
  expect(errors).toContainEqual({
    reason: expect.stringMatching(/^Invalid value for double/),
    lineRanges: [[6, 7]],
  });
});

test('a rejected record is reported with its own file', async () => {
  await put(`time,host,cpu\n${START_MS + 86_400_000},a,1\n`);
  await put(`time,host,cpu\n${START_MS},b,1\n`, 'in/b.csv');
  expect((await load(MULTI)).report.fileErrors).toMatchObject([{ fileName: 'in/a.csv' }]);
});

test('a task without files, and one whose table is gone, say so', async () => {
  const { report } = await load(MULTI);
  expect(report.taskErrors).toEqual([
    { reason: 'There is no file with content at s3://files/in/.' },
  ]);
  await put(`time,host,cpu\n${START_MS},a,1`);
  const id = await create(MULTI);
  await world.catalog.own.deleteTable({ database: 'iot', table: 'sensors' });
  await newKeeper().settle();
  expect(await describeTask(id)).toMatchObject({
    TaskStatus: 'FAILED',
    ErrorMessage: expect.stringContaining('The table sensors does not exist.'),
  });
});

test('a task that was stopped goes on where it was, and counts each row once', async () => {
  const rows = 30_000;
  const lines = Array.from({ length: rows }, (_, i) => `${START_MS - i},h${i % 9},${i}`);
  for (const key of ['in/a.csv', 'in/b.csv']) {
    await put(Buffer.from(`time,host,cpu\n${lines.join('\n')}`, 'utf8'), key);
    lines.reverse();
  }
  const id = await create(MULTI);
  const processed: number[] = [];
  // So the progress is recorded after every few batches.
  const clock = { nowMs: () => world.clock.nowMs(), elapsedMs: () => (elapsedMs += 1000) };
  for (let stops = 0; stops < 4; stops++) {
    const limit = 5 + 4 * stops;
    let writes = 0;
    const write: BatchLoadSchedulerOptions['ingest']['write'] = async (decoded, accountId) => {
      if (++writes === limit) void scheduler.stop();
      return await world.ingest.write(decoded, accountId);
    };
    const scheduler = newKeeper({ ingest: { write }, clock });
    await scheduler.settle();
    const { TaskStatus, ProgressReport } = await describeTask(id);
    expect(TaskStatus).toBe('IN_PROGRESS');
    processed.push(ProgressReport.RecordsProcessed);
  }
  expect(new Set([0, ...processed]).size).toBe(5);
  await newKeeper().settle();
  const { TaskStatus, ProgressReport } = await describeTask(id);
  expect(TaskStatus).toBe('SUCCEEDED');
  expect(ProgressReport).toMatchObject({ RecordsProcessed: 2 * rows, RecordsIngested: 2 * rows });
  const values = world.rows().map(({ cpu }) => Number(cpu));
  expect(values).toHaveLength(rows);
  expect(new Set(values).size).toBe(rows);
});

test('a file that is replaced while its bucket fails is not loaded any further', async () => {
  await put(`time,host,cpu\n${START_MS},a,1\n${START_MS},b,2\n`);
  const id = await create(MULTI);
  let fails = true;
  const failing: Buckets = {
    find: buckets.find.bind(buckets),
    list: buckets.list.bind(buckets),
    put: buckets.put.bind(buckets),
    putFile: buckets.putFile.bind(buckets),
    delete: buckets.delete.bind(buckets),
    async *read(bucket, key, range) {
      // The head is read from the beginning of the file, and the rows behind it.
      if (range?.from === 0 || !fails) return yield* buckets.read(bucket, key, range);
      fails = false;
      await put(`time,host,cpu\n${START_MS},c,3\n${START_MS},d,4\n`);
      throw new BucketError('unavailable', 'The store does not answer.');
    },
  };
  await newKeeper({ buckets: () => failing, timers: { ...systemTimers, sleep } }).settle();
  const { TaskStatus, ProgressReport } = await describeTask(id);
  expect([TaskStatus, ProgressReport.FileFailures]).toEqual(['FAILED', 1]);
  expect(world.rows()).toEqual([]);
});

describe('a task whose files change', () => {
  const csv = (host: string, rows = 2) =>
    `time,host,cpu\n${Array.from({ length: rows }, (_, i) => `${START_MS - i},${host},${i}\n`).join('')}`;
  /** A file with this many rows is read in several chunks, and has several checkpoints. */
  const MANY = 30_000;
  const hosts = () => [...new Set(world.rows().map(({ host }) => host))].sort();

  /** Returns the status of the task, and a line for each error in its report. */
  async function outcome(id: string): Promise<readonly string[]> {
    const { TaskStatus, ProgressReport } = await describeTask(id);
    if (TaskStatus !== 'FAILED') return [TaskStatus];
    const report = await contentOf(buckets, 'reports', `errors/${id}/error-report.json`);
    const files: { fileName: string; errors: { reason: string }[] }[] =
      JSON.parse(report).fileErrors;
    expect(ProgressReport.FileFailures).toBe(files.length);
    return files.flatMap(({ fileName, errors }) =>
      errors.map(({ reason }) => `${fileName} ${/was (\w+)/.exec(reason)?.[1]}`),
    );
  }

  /** Runs a task. `change` is called when it asks for a chunk of the rows of a file, from 0 on. */
  async function runWith(key: string, chunk: number, change: () => Promise<void>) {
    const id = await create(MULTI);
    const changing: Buckets = {
      ...withEncryptionFallback(buckets, () => {}),
      async *read(...request) {
        const isOfRows = request[1] === key && (request[2]?.from ?? 0) > 0;
        let chunks = 0;
        if (isOfRows && chunk === 0) await change();
        for await (const bytes of buckets.read(...request)) {
          yield bytes;
          if (isOfRows && ++chunks === chunk) await change();
        }
      },
    };
    await newKeeper({ buckets: () => changing }).settle();
    return await outcome(id);
  }

  /** Starts a task, and stops its process as soon as it has written rows and `isDue`. */
  async function interrupt(isDue: (task: BatchLoadEntry) => boolean): Promise<string> {
    const id = await create(MULTI);
    const clock = { nowMs: () => world.clock.nowMs(), elapsedMs: () => (elapsedMs += 1000) };
    const write: BatchLoadSchedulerOptions['ingest']['write'] = async (decoded, accountId) => {
      const written = await world.ingest.write(decoded, accountId);
      if (isDue(world.catalog.own.batchLoad(id))) void scheduler.stop();
      return written;
    };
    const scheduler = newKeeper({ ingest: { write }, clock });
    await scheduler.settle();
    expect(await outcome(id)).toEqual(['IN_PROGRESS']);
    return id;
  }

  test('does not read the rows of a new file with the header of the old one', async () => {
    await put(csv('old'));
    expect(await runWith('in/a.csv', 0, () => put(csv('new')))).toEqual(['in/a.csv replaced']);
    expect(hosts()).toEqual([]);
  });

  test.each<[string, (file: DiskFile) => Promise<void>]>([
    ['shortened', (file) => file.truncate(300_000)],
    ['overwritten', (file) => file.write([Buffer.from(csv('new', MANY))], 0)],
  ])('stops reading a file that is %s in its directory', async (_, change) => {
    await put(csv('old', MANY));
    const errors = await runWith('in/a.csv', 1, async () => {
      const file = await disk.open('/buckets/files/in/a.csv', 'update');
      await change(file);
      await file.close();
    });
    expect(errors).toEqual(['in/a.csv replaced']);
    expect(hosts()).toEqual(['old']);
  });

  test.each<[string, () => Promise<void>]>([
    ['is added', () => put(csv('c'), 'in/c.csv')],
    ['grows after it has been loaded', () => put(csv('a', 3))],
    ['is deleted after it has been loaded', () => buckets.delete('files', 'in/a.csv')],
    ['is uploaded again as it was', () => put(csv('b'), 'in/b.csv')],
  ])('loads the files as they were at its start if one %s', async (_, change) => {
    for (const host of 'ab') await put(csv(host), `in/${host}.csv`);
    expect(await runWith('in/b.csv', 0, change)).toEqual(['SUCCEEDED']);
    expect(world.rows()).toHaveLength(4);
  });

  test.each<[string, () => Promise<void>, string]>([
    ['its file is deleted', () => buckets.delete('files', 'in/b.csv'), 'in/b.csv removed'],
    ['its file is emptied', () => put('', 'in/b.csv'), 'in/b.csv replaced'],
    ['its file is replaced', () => put(csv('new', MANY), 'in/b.csv'), 'in/b.csv replaced'],
    ['a later file is deleted', () => buckets.delete('files', 'in/c.csv'), 'in/c.csv removed'],
    ['an earlier file is replaced', () => put(csv('new')), 'SUCCEEDED'],
    ['an earlier file is added', () => put(csv('new'), 'in/0.csv'), 'SUCCEEDED'],
    ['a later file is added', () => put(csv('new'), 'in/z.csv'), 'SUCCEEDED'],
  ])('loads no new content after an interruption during which %s', async (_, change, expected) => {
    for (const host of 'abc') await put(csv(host, host === 'b' ? MANY : 2), `in/${host}.csv`);
    const id = await interrupt(({ place }) => place?.key === 'in/b.csv');
    await change();
    await newKeeper().settle();
    expect(await outcome(id)).toEqual([expected]);
    expect(hosts()).not.toContain('new');
    expect(world.catalog.own.batchLoad(id)).not.toHaveProperty('files');
  });

  test('notices the replacement of a file whose stored rows are in no checkpoint yet', async () => {
    await put(csv('old'));
    const id = await interrupt(() => true);
    await put(csv('new'));
    await newKeeper().settle();
    expect(await outcome(id)).toEqual(['in/a.csv replaced']);
    expect(hosts()).toEqual(['old']);
  });

  test('misses the file at a position that release 0.6.0 has saved without a list', async () => {
    await put(csv('b'), 'in/b.csv');
    const id = await create(MULTI);
    const { progress } = world.catalog.own.batchLoad(id);
    const place = { key: 'in/a.csv', etag: 'gone', bytes: 14, lines: 1 };
    const step = { status: 'IN_PROGRESS', progress, place, faults: [] } as const;
    await world.catalog.own.updateBatchLoad(id, step);
    await newKeeper().settle();
    expect(await outcome(id)).toEqual(['in/a.csv removed']);
    expect(hosts()).toEqual(['b']);
  });
});

test('a task that has no room for ten minutes stops, and can be resumed for a day', async () => {
  await put(`time,host,cpu\n${START_MS},a,1`);
  const TaskId = await create(MULTI);
  const withoutRoom = { excessBytes: () => 1, timers: { ...systemTimers, sleep } };
  await newKeeper(withoutRoom).settle();
  const stopped = await describeTask(TaskId);
  expect(stopped).toMatchObject({
    TaskStatus: 'PROGRESS_STOPPED',
    ErrorMessage: expect.stringContaining('The memory store is full.'),
    ResumableUntil: expect.closeTo(world.clock.nowMs() / 1000 + 86_400, 1),
  });
  expect(await call('ResumeBatchLoadTask', { TaskId })).toEqual({});
  expect(await describeTask(TaskId)).toMatchObject({ TaskStatus: 'PENDING_RESUME' });
  await newKeeper(withoutRoom).settle();
  world.clock.advance(86_400_000);
  const late = call('ResumeBatchLoadTask', { TaskId });
  await expect(late).rejects.toMatchObject({ message: expect.stringMatching(/could be resumed/) });
  expect(world.rows()).toEqual([]);
});

test('a stopped task that is resumed ends as if it had not stopped', async () => {
  await put(`time,host,cpu\n${START_MS},a,1\nx,a,1\n${START_MS},b,2`);
  const TaskId = await create(MULTI);
  await newKeeper({ excessBytes: () => 1, timers: { ...systemTimers, sleep } }).settle();
  await call('ResumeBatchLoadTask', { TaskId });
  await newKeeper().settle();
  const { TaskStatus, ProgressReport, ResumableUntil } = await describeTask(TaskId);
  expect([TaskStatus, ResumableUntil]).toEqual(['FAILED', undefined]);
  expect(ProgressReport).toMatchObject({ RecordsProcessed: 3, RecordsIngested: 2 });
});

describe('requests', () => {
  const invalid = (message: RegExp) => ({
    name: 'ValidationException',
    message: expect.stringMatching(message),
  });

  test('with the same token create one task', async () => {
    const ClientToken = 'token';
    const id = await create(MULTI, { ClientToken });
    expect(await create(MULTI, { ClientToken })).toBe(id);
    const other = create(MULTI, { ClientToken, RecordVersion: 2 });
    await expect(other).rejects.toMatchObject({ name: 'ConflictException' });
  });

  test('are throttled while five tasks of a table are active', async () => {
    for (let i = 0; i < 5; i++) await create(MULTI);
    await expect(create(MULTI)).rejects.toMatchObject({ name: 'ThrottlingException' });
    await newKeeper().settle();
    await create(MULTI);
  });

  test('list the newest tasks first, by status and page by page', async () => {
    const ids: string[] = [];
    for (let i = 0; i < 3; i++) {
      ids.unshift(await create(MULTI));
      world.clock.advance(1);
    }
    const listed: string[] = [];
    let NextToken: string | undefined;
    do {
      const page = await call('ListBatchLoadTasks', { MaxResults: 2, NextToken });
      listed.push(...page.BatchLoadTasks.map(({ TaskId }: { TaskId: string }) => TaskId));
      ({ NextToken } = page);
    } while (NextToken !== undefined);
    expect(listed).toEqual(ids);
    const failed = await call('ListBatchLoadTasks', { TaskStatus: 'FAILED' });
    expect(failed).toEqual({ BatchLoadTasks: [] });
  });

  test('may name a file with the data model', async () => {
    await put(`time,host,cpu\n${START_MS},a,1`);
    await buckets.put('files', 'model.json', Buffer.from(`\ufeff${JSON.stringify(MULTI)}`));
    const DataModelS3Configuration = { BucketName: 'files', ObjectKey: 'model.json' };
    const configuration = { DataModelConfiguration: { DataModelS3Configuration } };
    const { task, rows } = await load(MULTI, configuration);
    expect(task).toMatchObject({ TaskStatus: 'SUCCEEDED', ...configuration });
    expect(rows).toHaveLength(1);
  });

  test.each([
    [{ ...MULTI, TimeColumn: undefined }, /needs a TimeColumn/],
    [{ ...MULTI, MultiMeasureMappings: undefined }, /Exactly one of MultiMeasureMappings/],
    [{ ...MULTI, DimensionMappings: [] }, /dimensionMappings/],
    [{ ...MULTI, DimensionMappings: [{ SourceColumn: 'cpu' }] }, /'cpu' occurs more than once/],
  ])('are refused for a data model that cannot be right', async (model, message) => {
    await expect(create(model)).rejects.toMatchObject(invalid(message));
  });

  test('are refused for buckets that do not exist, and special characters that are the same', async () => {
    const DataSourceConfiguration = {
      DataSourceS3Configuration: { BucketName: 'others' },
      DataFormat: 'CSV',
    };
    const elsewhere = create(MULTI, { DataSourceConfiguration });
    await expect(elsewhere).rejects.toMatchObject(invalid(/no bucket 'others'/));
    const same = create(MULTI, {}, { ColumnSeparator: '"' });
    await expect(same).rejects.toMatchObject(invalid(/separator has to differ/));
  });

  test('resume only tasks that have stopped', async () => {
    const TaskId = await create(MULTI);
    const running = call('ResumeBatchLoadTask', { TaskId });
    await expect(running).rejects.toMatchObject(invalid(/the status is CREATED/));
    const unknown = call('ResumeBatchLoadTask', { TaskId: 'ABC' });
    await expect(unknown).rejects.toMatchObject({ name: 'ResourceNotFoundException' });
  });
});
