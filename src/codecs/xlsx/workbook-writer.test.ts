/** Reads written workbooks with our own reader and with read-excel-file. */
import readWorkbook from 'read-excel-file/universal';
import { expect, test } from 'vitest';
import { storeOf } from '../../../test/support/inputs/packed-files.ts';
import { EXCEL_ROWS_MAX } from '../../base/limits/formats.ts';
import { unpackFile } from '../../import/read/archives/packed-file.ts';
import type { ColumnHead, TextRow } from '../text/row-text.ts';
import { cellXml } from './cell-xml.ts';
import { newWorkbook } from './new-workbook.ts';
import { type RowBatches, sheetXml } from './sheet-xml.ts';

const columnsOf = (...types: string[]) => types.map((type, at) => ({ name: `c${at}`, type }));

async function written(columns: readonly ColumnHead[], batches: RowBatches): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  const workbook = await newWorkbook((bytes) => void chunks.push(bytes));
  await workbook.addSheet(columns, batches);
  await workbook.close();
  return Buffer.concat(chunks);
}

async function cellsOf(bytes: Buffer) {
  const [sheet] = await readWorkbook(Uint8Array.from(bytes).buffer, { trim: false });
  return sheet!.data;
}

async function importedText(bytes: Buffer): Promise<string> {
  const [sheet] = await unpackFile(await storeOf(bytes).open('a.xlsx'));
  const chunks: Uint8Array[] = [];
  for await (const chunk of sheet!.chunks()) chunks.push(chunk);
  return Buffer.concat(chunks).toString();
}

test.each<[string, string, unknown?]>([
  ['varchar', '=1+1'],
  ['varchar', ' 007 <&> 😀\r\n'],
  ['boolean', 'false', false],
  ['double', '-1.0E10', -1e10],
  ['double', '0.30000000000000004', 0.1 + 0.2],
  ['double', 'NaN'],
  ['double', '-Infinity'],
  ['double', '4.9E-324'],
  ['bigint', '-999999999999999', -999_999_999_999_999],
  ['bigint', '1000000000000001'],
  ['timestamp', '2026-01-31 12:00:00.000000000', new Date('2026-01-31T12:00Z')],
  ['timestamp', '2026-01-31 12:00:00.000001000'],
  ['timestamp', '1900-02-28 00:00:00.000000000'],
  ['timestamp', '10000-01-01 00:00:00.000000000'],
  ['date', '1900-03-01', new Date('1900-03-01')],
  ['array(double)', '[1.0]'],
])('the %s %j is stored exactly', async (type, text, value = text) => {
  const bytes = await written([{ name: '=name', type }], [[[text]]]);
  expect(await cellsOf(bytes)).toEqual([['=name'], [value]]);
});

test('characters that XML cannot hold are escaped, and so are literal escapes', async () => {
  const text = 'a\0\u001b\uffff_x0041_x0042_ _x0043\u0001b';
  const bytes = await written(columnsOf('varchar', 'double'), [[[text, null]], [[null, '1.5']]]);
  expect(await importedText(bytes)).toBe(`c0,c1\n${text},\n,1.5\n`);
  expect(cellXml('A1', '\ud800😀', 'varchar')).toContain('<t>_xD800_😀</t>');
});

test('an import reads every millisecond as it was written', async () => {
  const times = Array.from({ length: 999 }, (_, at) => {
    return `2026-01-31 20:30:07.${String(at + 1).padStart(3, '0')}`;
  });
  const bytes = await written(columnsOf('timestamp'), [times.map((time) => [`${time}000000`])]);
  expect((await importedText(bytes)).trimEnd().split('\n').slice(1)).toEqual(times);
});

test('columns beyond Z keep their positions', async () => {
  const row = Array.from({ length: 800 }, (_, at) => at);
  const bytes = await written(columnsOf(...row.map(() => 'integer')), [[row.map(String)]]);
  expect((await cellsOf(bytes))[1]).toEqual(row);
});

test('a result that exceeds a limit of Excel is rejected', async () => {
  const wide = columnsOf(...Array<string>(16_385).fill('double'));
  await expect(written(wide, [])).rejects.toThrow('the result has more than 16,384 columns');
  const long = [['x'.repeat(32_767)], ['x'.repeat(32_768)]];
  await expect(written(columnsOf('varchar'), [long])).rejects.toThrow(
    'column c0 of row 2 has more than 32,767 characters',
  );
});

test('the header counts towards the row limit', async () => {
  let count = 0;
  function* rows(): Generator<TextRow> {
    while (++count < 2 * EXCEL_ROWS_MAX) yield [];
  }
  const drain = async () => {
    for await (const _ of sheetXml([], [rows()]));
  };
  await expect(drain()).rejects.toThrow('more than 1,048,575 rows');
  expect(count).toBe(1_048_576);
});

test('bytes are written before all rows have been read', async () => {
  let size = 0;
  const workbook = await newWorkbook((bytes) => {
    size += bytes.length;
  });
  function* batches(): Generator<TextRow[]> {
    for (let batch = 0; size < 10_000; batch++) {
      if (batch === 1000) throw new Error('nothing was written');
      yield Array.from({ length: 1000 }, (_, at) => [String(Math.sin(batch * 1000 + at))]);
    }
  }
  await expect(workbook.addSheet(columnsOf('double'), batches())).resolves.toBeUndefined();
});
