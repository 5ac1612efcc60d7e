/** Tests changes whose description would not fit into one metadata record. */
import { createHash } from 'node:crypto';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { callOperation } from '../../../src/cli/call-operation.ts';
import {
  type ClockedServer,
  retention,
  startClockedServer,
} from '../../support/servers/clocked-server.ts';

const LABELS = Array.from({ length: 30 }, (_, at) => `l${at}`);
let clocked: ClockedServer;

beforeAll(async () => {
  clocked = await startClockedServer({ tileRows: 50 });
});
afterAll(() => clocked?.server.dispose());

const digest = (text: string) => createHash('sha256').update(text).digest('hex');

/** Loads rows whose labels are long and differ. Each row is an offset in time and a series. */
async function load(table: string, version: number, rows: readonly (readonly [number, number])[]) {
  const now = await clocked.now();
  const csv = rows
    .map(([ms, series]) => `${now - ms},${LABELS.map((l) => digest(l + series))},${version}\n`)
    .join('');
  const header = {
    TargetDatabaseName: 'labs',
    TargetTableName: table,
    Columns: ['time', ...LABELS, 'v'],
    DataModel: {
      TimeColumn: 'time',
      TimeUnit: 'MILLISECONDS',
      DimensionMappings: LABELS.map((SourceColumn) => ({ SourceColumn })),
      MultiMeasureMappings: {
        TargetMultiMeasureName: 'm',
        MultiMeasureAttributeMappings: [{ SourceColumn: 'v', MeasureValueType: 'BIGINT' }],
      },
    },
    Bytes: csv.length,
    RecordVersion: version,
    LoadId: `${table}${version}`,
  };
  const body = Buffer.from(`${JSON.stringify(header)}\n${csv}`);
  const response = await callOperation(clocked.server.write, 'LoadRows', body);
  expect(response).toMatchObject({ Outcomes: [{ Stored: rows.length }] });
}

test('a tile is sealed after many loads have replaced the same wide rows', async () => {
  await clocked.createTable('pods');
  const rows = Array.from({ length: 16 }, (_, series) => [0, series] as const);
  for (let version = 1; version <= 100; version++) await load('pods', version, rows);
  const [[deleted] = []] = await clocked.rows(
    `DELETE FROM labs.pods WHERE l0 = '${digest('l00')}'`,
  );
  expect(deleted).toBe('1');
  expect(await clocked.rows('SELECT count(*), min(v) FROM labs.pods')).toEqual([['15', '100']]);
  expect(clocked.server.log()).not.toContain('tile work failed');
});

test('a generation is sealed although its objects have many values to list', async () => {
  await clocked.createTable('wide', retention(1, 30));
  const rows = Array.from({ length: 2400 }, (_, at) => [at, at % 16] as const);
  await load('wide', 1, rows);
  await clocked.advance('3h');
  expect(clocked.server.log()).not.toContain('tile work failed');
  expect(await clocked.metric('tessera_memory_rows')).toBe(0);
  const sql = `SELECT count(*) FROM labs.wide WHERE l29 = '${digest('l293')}'`;
  expect(await clocked.rows(sql)).toEqual([['150']]);
});
