import { expect, test } from 'vitest';
import { ColumnReader, ColumnWriter } from '../codecs/columns/api.ts';
import { RowRun } from './row-run.ts';

test('a run whose memory is full takes no rows of a further batch', async () => {
  const writer = new ColumnWriter();
  const record = { Dimensions: [], MeasureName: 'm', MeasureValueType: 'DOUBLE' as const };
  for (let row = 0; row < 100; row++)
    writer.addRecord({ ...record, MeasureValue: '1', Time: `${row}` }, row);
  const reader = await ColumnReader.open(writer.take()[0]!.bytes);
  const checked = { seriesIds: new Int32Array(100), columnIds: [0], textBytes: 0 };
  const batch = { ...checked, reader, firstOrdinal: 0, appended: undefined };
  const run = new RowRun(new SharedArrayBuffer(4000));
  run.add(batch, 0, 100);
  expect(run.hasRoomFor(batch)).toBe(false);
  run.add(batch, 0, 0);
  expect([run.rows, run.blocks.length]).toEqual([100, 1]);
});
