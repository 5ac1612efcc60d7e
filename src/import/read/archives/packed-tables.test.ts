/** Tables are read alike in files of their own and in archives, whatever compresses them. */
import { gzipSync } from 'node:zlib';
import { Uint8ArrayReader, Uint8ArrayWriter, ZipWriter } from '@zip.js/zip.js';
import { parquetWriteBuffer } from 'hyparquet-writer';
import { expect, test } from 'vitest';
import { surveyOf } from '../../../../test/support/inputs/packed-files.ts';

const CSV = Buffer.from('time,site,value\n2026-12-18 08:00,a,1.5\n2026-12-18 08:01,a,2.5\n');
const PARQUET = new Uint8Array(
  parquetWriteBuffer({
    columnData: [
      { name: 'time', data: ['2026-12-18 08:00', '2026-12-18 08:01'], type: 'STRING' },
      { name: 'site', data: ['a', 'a'], type: 'STRING' },
      { name: 'value', data: [1.5, 2.5], type: 'DOUBLE' },
    ],
  }),
);

async function zipped(name: string, content: Uint8Array): Promise<Uint8Array> {
  const writer = new ZipWriter(new Uint8ArrayWriter());
  await writer.add(name, new Uint8ArrayReader(content));
  return await writer.close();
}

test.each([
  ['CSV', 'rows.csv', CSV],
  ['compressed CSV', 'rows.csv.gz', gzipSync(CSV)],
  ['Parquet', 'rows.parquet', PARQUET],
])('%s', async (_, name, content) => {
  for (const [path, bytes] of [
    [name, content],
    ['all.zip', await zipped(name, content)],
  ] as const) {
    const { rows, first } = await surveyOf(path, bytes);
    expect(rows).toBe(2);
    expect(first.map(({ cells }) => cells)).toEqual([
      ['2026-12-18 08:00', 'a', '1.5'],
      ['2026-12-18 08:01', 'a', '2.5'],
    ]);
  }
});
