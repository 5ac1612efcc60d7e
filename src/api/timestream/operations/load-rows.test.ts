import { expect, test, vi } from 'vitest';
import { CONTEXT, newIngest } from '../../../../test/support/components/new-ingest.ts';
import { LOAD_ROWS_REJECTED_MAX } from '../../../base/limits/batch-load.ts';
import { nextTurn } from '../../../host/timers.ts';
import { loadRows } from './load-rows.ts';

async function load(moreColumns: readonly string[], rows: string) {
  const { catalog, ingest } = await newIngest();
  const head = JSON.stringify({
    TargetDatabaseName: 'iot',
    TargetTableName: 'sensors',
    Columns: ['time', 'host', 'cpu', ...moreColumns],
    DataModel: {
      TimeColumn: 'time',
      DimensionMappings: [{ SourceColumn: 'host' }],
      MixedMeasureMappings: [{ SourceColumn: 'cpu', MeasureValueType: 'DOUBLE' }],
    },
    Bytes: rows.length,
  });
  return await loadRows({ catalog, ingest })(Buffer.from(`${head}\n${rows}`), CONTEXT);
}

test('a batch whose columns and model are too large is rejected', async () => {
  await expect(load(['x'.repeat(600_000)], '')).rejects.toThrow('take more than 524288 bytes');
});

test('thousands of rejected rows are all listed', async () => {
  const { Outcomes } = JSON.parse(String(await load([], 'x\n'.repeat(12_000))));
  expect(Outcomes[0].Rejected).toHaveLength(12_000);
});

test('a request fails once too many of its rows are rejected', async () => {
  const loading = load([], 'x\n'.repeat(LOAD_ROWS_REJECTED_MAX + 1));
  await expect(loading).rejects.toThrow('More than 200000 rows of the request were rejected');
});

test('the records of a row with thousands of mappings are written over many turns', async () => {
  const { catalog, ingest, clock } = await newIngest();
  const row = `${clock.nowMs()},a,1\n`;
  const mapping = { SourceColumn: 'cpu', MeasureValueType: 'DOUBLE' };
  const head = JSON.stringify({
    TargetDatabaseName: 'iot',
    TargetTableName: 'sensors',
    Columns: ['time', 'host', 'cpu'],
    DataModel: {
      TimeColumn: 'time',
      DimensionMappings: [{ SourceColumn: 'host' }],
      MixedMeasureMappings: Array.from({ length: 3050 }, () => mapping),
    },
    Bytes: row.length,
  });
  const write = vi.spyOn(ingest, 'write');
  let response: unknown;
  const loading = loadRows({ catalog, ingest })(Buffer.from(`${head}\n${row}`), CONTEXT);
  void loading.catch(String).then((settled) => {
    response = settled;
  });
  while (response === undefined) {
    await nextTurn();
    expect(write.mock.calls.length).toBeLessThanOrEqual(5);
    write.mockClear();
  }
  expect(JSON.parse(String(response)).Outcomes).toMatchObject([{ Stored: 1, Repeated: 3049 }]);
});
