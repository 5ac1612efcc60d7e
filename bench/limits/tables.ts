/**
 * Tables that are written every minute, and the limits of tables, databases and columns. The clock
 * is manual, so a minute takes as long as its writes and its maintenance.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { DATABASES_MAX, TABLES_MAX } from '../../src/base/limits/catalog.ts';
import {
  ATTRIBUTES_PER_TABLE_MAX,
  DIMENSIONS_PER_TABLE_MAX,
  MEASURE_NAMES_PER_TABLE_MAX,
} from '../../src/base/limits/write.ts';
import { type Plan, report, type Subject } from './subject.ts';

const MINUTES = 3;
const IDLE_SECONDS = 5;
/** At each size, this many of the tables have a retention of an hour, and so are sealed. */
const SEALED_TABLES = 100;
/** Columns of a table besides its dimensions and measures: measure_name and time. */
const FIXED_COLUMNS = 2;
const WIDE = { DatabaseName: 'db_0', TableName: 'wide' };

const nameOf = (at: number) => ({ DatabaseName: `db_${at % DATABASES_MAX}`, TableName: `t_${at}` });

/** The tables so far, and the time of the manual clock. */
interface Fleet {
  readonly subject: Subject;
  tables: number;
  nowMs: number;
}

export async function measureTables(subject: Subject, plan: Plan): Promise<void> {
  const nowMs = await subject.count('SELECT to_milliseconds(now())');
  const fleet: Fleet = { subject, tables: 0, nowMs };
  await subject.callEach('CreateDatabase', [0, DATABASES_MAX], (at) => ({
    DatabaseName: nameOf(at).DatabaseName,
  }));
  for (const size of plan.sizes) {
    const line = (text: string) => report(size, 'tables', text);
    line(`create and first write: ${await subject.cpuPer('table', () => grow(fleet, size))}`);
    line(`write every minute: ${await subject.cpuPer('table', () => writeMinutes(fleet))}`);
    line(`seal: ${await subject.cpuPer('sealed table', () => seal(fleet))}`);
    const idle = await subject.cpuPer('second', () => sleep(IDLE_SECONDS * 1000, IDLE_SECONDS));
    line(`idle: ${idle}, ${await subject.memoryText()}`);
  }
  if (!plan.reachesQuotas) return;
  await reachColumns(fleet);
  await reachTables(fleet);
}

/** Adds tables with one row each. Resolves with their number. */
async function grow(fleet: Fleet, size: number, sealed = SEALED_TABLES): Promise<number> {
  const added = [fleet.tables, size] as const;
  await fleet.subject.callEach('CreateTable', added, (at) => ({
    ...nameOf(at),
    RetentionProperties: {
      MemoryStoreRetentionPeriodInHours: at < size - sealed ? 24 : 1,
      MagneticStoreRetentionPeriodInDays: 365,
    },
  }));
  await write(fleet, added);
  fleet.tables = size;
  return size - added[0];
}

function write({ subject, nowMs }: Fleet, tables: readonly [number, number]): Promise<void> {
  const Dimensions = [{ Name: 'host', Value: 'a' }];
  const Records = [{ Dimensions, MeasureName: 'cpu', MeasureValue: '1', Time: String(nowMs) }];
  return subject.callEach('WriteRecords', tables, (at) => ({ ...nameOf(at), Records }));
}

async function advance(fleet: Fleet, minutes: number): Promise<void> {
  await fleet.subject.server.advance(`${minutes}m`);
  fleet.nowMs += minutes * 60_000;
}

/** Resolves with the number of writes. */
async function writeMinutes(fleet: Fleet): Promise<number> {
  for (let minute = 0; minute < MINUTES; minute++) {
    await advance(fleet, 1);
    await write(fleet, [0, fleet.tables]);
  }
  await advance(fleet, 1);
  return MINUTES * fleet.tables;
}

/** Resolves with the number of seals. */
async function seal(fleet: Fleet): Promise<number> {
  const seals = () => fleet.subject.server.metric('tessera_tile_work_seconds_count', '"seal"');
  const before = await seals();
  await advance(fleet, 90);
  return (await seals()) - before;
}

async function reachColumns({ subject, nowMs }: Fleet): Promise<void> {
  const { server } = subject;
  const recordOf = (dimension: number, measure: number, name: number) => ({
    Dimensions: [{ Name: `dimension_${dimension}`, Value: 'a' }],
    MeasureName: `name_${name}`,
    MeasureValueType: 'MULTI',
    MeasureValues: [{ Name: `measure_${measure}`, Value: '1', Type: 'DOUBLE' }],
    Time: String(nowMs),
  });
  const [dimensions, measures] = [DIMENSIONS_PER_TABLE_MAX, ATTRIBUTES_PER_TABLE_MAX];
  const [names, batch] = [MEASURE_NAMES_PER_TABLE_MAX, 64];
  await server.call('CreateTable', WIDE);
  for (let first = 0; first < names; first += batch) {
    const numbers = Array.from({ length: batch }, (_, at) => first + at);
    const Records = numbers.map((at) => recordOf(at % dimensions, at % measures, at));
    await server.call('WriteRecords', { ...WIDE, Records });
  }
  for (const more of [
    recordOf(dimensions, 0, 0),
    recordOf(0, measures, 0),
    recordOf(0, 0, names),
  ]) {
    const written = server.call('WriteRecords', { ...WIDE, Records: [more] });
    await assert.rejects(written, /RejectedRecordsException/);
  }
  const columns = dimensions + measures + FIXED_COLUMNS;
  const queried = await subject.expectCount(
    `SELECT count(measure_${measures - 1}) FROM db_0.wide WHERE dimension_${dimensions - 1} = 'a'`,
    names / measures,
  );
  const listed = await subject.expectCount(
    "SELECT count(*) FROM information_schema.columns WHERE table_schema = 'db_0' AND table_name = 'wide'",
    columns,
  );
  const reached = `${dimensions} dimensions, ${measures} measures, ${names} measure names`;
  report(columns, 'columns', `${reached}; one more of each refused`);
  report(columns, 'columns', `queried in ${queried}, listed in ${listed}`);
}

/** The table of reachColumns() is one of them. */
async function reachTables(fleet: Fleet): Promise<void> {
  const { subject } = fleet;
  const line = (text: string) => report(TABLES_MAX, 'tables', text);
  const created = await subject.cpuPer('table', () => grow(fleet, TABLES_MAX - 1, 0));
  line(`create and first write: ${created}, ${await subject.memoryText()}`);
  line(await subject.restart());
  const isOverQuota = /ServiceQuotaExceededException/;
  await assert.rejects(subject.server.call('CreateTable', nameOf(TABLES_MAX)), isOverQuota);
  const { DatabaseName, TableName } = nameOf(fleet.tables - 1);
  const queried = await subject.expectCount(`SELECT count(*) FROM ${DatabaseName}.${TableName}`, 1);
  const listing = (view: string, rows: number) =>
    subject.expectCount(
      `SELECT count(*) FROM information_schema.${view} WHERE ${view === 'schemata' ? 'schema_name' : 'table_schema'} LIKE 'db%'`,
      rows,
    );
  line(`one more refused, queried in ${queried}`);
  await assert.rejects(
    subject.server.call('CreateDatabase', { DatabaseName: 'more' }),
    isOverQuota,
  );
  const databases = await listing('schemata', DATABASES_MAX);
  report(DATABASES_MAX, 'databases', `one more refused, listed in ${databases}`);
  line(`listed in ${await listing('tables', TABLES_MAX)}`);
  const wide = DIMENSIONS_PER_TABLE_MAX + ATTRIBUTES_PER_TABLE_MAX + FIXED_COLUMNS;
  const columns = wide + fleet.tables * (2 + FIXED_COLUMNS);
  report(columns, 'columns', `of all tables listed in ${await listing('columns', columns)}`);
}
