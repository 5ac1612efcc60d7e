import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { expect, onTestFinished, test } from 'vitest';
import { ALL_TIMES } from '../../../base/types.ts';
import { RowRun } from '../../../bulk/row-run.ts';
import { ColumnReader, ColumnWriter } from '../../../codecs/columns/api.ts';
import { nodeDisk } from '../../../host/files/node-disk.ts';
import { Workspace } from '../column-buffer.ts';
import type { LoadInput } from './load-protocol.ts';
import { portableRows, receivedRows } from './portable-rows.ts';
import { readBlocks } from './read-blocks.ts';
import { SortedRows } from './sorted-rows.ts';
import { spillRun } from './spill-run.ts';

const ROWS = 4500;
/** Three series, whose measure names are `a`, `b` and `c`. */
const series = {
  count: 3,
  bytes: Uint8Array.from([0x62, 0x63, 0x64].flatMap((letter) => [0, 0, letter, 0])),
  offsets: Int32Array.of(0, 4, 8, 12),
};

test('a worker reads the rows of a spilled run without its file', async () => {
  const writer = new ColumnWriter();
  const record = { Dimensions: [], MeasureName: 'm', MeasureValueType: 'BIGINT' as const };
  for (let row = 0; row < ROWS; row++)
    writer.addRecord({ ...record, MeasureValue: `${7 * row}`, Time: `${row}` }, row);
  const reader = await ColumnReader.open(writer.take()[0]!.bytes);
  const seriesIds = Int32Array.from({ length: ROWS }, (_, row) => row % 3);
  const run = new RowRun(new SharedArrayBuffer(2 ** 20));
  const batch = { reader, seriesIds, columnIds: [1], textBytes: 0, firstOrdinal: 0 };
  run.add({ ...batch, appended: undefined }, 0, ROWS);
  const directory = mkdtempSync(join(tmpdir(), 'tessera-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  const path = join(directory, 'run');
  const spilled = await spillRun({ blocks: run.blocks, series, ranks: undefined, path });
  expect(spilled.blocks.length).toBeGreaterThan(1);

  const part = { ...spilled, series, rankRange: [1, 2] } as unknown as LoadInput;
  const portable = await portableRows(nodeDisk, part);
  rmSync(path);
  const received = receivedRows(deserialize(serialize(portable)));

  const contents = await readBlocks(nodeDisk, received.blocks);
  const { cells } = new SortedRows(received, contents, ALL_TIMES, new Workspace()).column(1)!;
  expect([...cells.filter((_, at) => at % 2 === 0)]).toEqual(
    Array.from({ length: ROWS / 3 }, (_, at) => 7 * (3 * at + 1)),
  );
});
