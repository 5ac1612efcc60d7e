/** A damaged file of any format is either read or rejected with a FileError, in little memory. */
import { gzipSync } from 'node:zlib';
import { TextReader, Uint8ArrayWriter, ZipWriter } from '@zip.js/zip.js';
import { describe, expect, test } from 'vitest';
import { damagedCopies, errorOf } from '../../../test/support/inputs/damaged-files.ts';
import {
  storeOf,
  surveyOf,
  workbookFiles,
  zipOf,
  zstandardOf,
} from '../../../test/support/inputs/packed-files.ts';
import { FileError } from '../send/api.ts';
import { unpackFile } from './archives/packed-file.ts';

const CSV = 'time,site,n\n2026-12-18 08:00:00,a,1\n2026-12-18 08:01:00,b,2\n';
/** The table above, compressed by the `zstd` program. */
const ZSTANDARD = Buffer.from(
  'KLUv/QRohQEAwsIJEKCrA9C3JVTBRsQNlLDiYAzgePilpeGXL+RAKq5i3AcWUUuMSKUWAQBbZD4BxvYbDw==',
  'base64',
);
const WORKBOOK = workbookFiles({
  sheets: [
    '<row r="1"><c r="A1" t="s"><v>0</v></c><c r="B1" t="inlineStr"><is><t>a &amp; b</t></is></c></row>' +
      '<row r="2"><c r="A2" s="1"><v>46374.5</v></c><c r="B2" t="b"><v>1</v></c></row>',
  ],
  strings: '<si><t>time</t></si>',
  styles:
    '<numFmt numFmtId="164" formatCode="d/m/yy"/><cellXfs><xf/><xf numFmtId="164"/></cellXfs>',
});

async function expectReadOrRejected(name: string, bytes: Buffer): Promise<void> {
  const error = await errorOf(() => surveyOf(name, bytes));
  if (error === undefined) return;
  expect(error, `${error.stack} for ${bytes.toString('base64')}`).toBeInstanceOf(FileError);
  expect(error.message).toContain(name);
  expect(error.message).not.toMatch(/call stack|Cannot read prop|Invalid (?:array|typed|string)/);
}

test.each([
  ['a.csv', `${CSV}2026-12-18 08:02:00,"c,\n""d""",3\r\n`],
  ['a.json', '[{"time": 1790000000, "a": {"b": [1.0, "\\""]}},\n{"time": 1790000001,\n "n": NaN}]'],
  ['a.lp', 'm,site=a\\ b n=1i,s="x\ny" 1790000000\nm,site=c n=2.5 1790000001\n'],
  ['a.csv.gz', gzipSync(CSV)],
  ['a.csv.zst', ZSTANDARD],
  ['a.zip', zipOf({ 'a.csv': CSV, 'b.csv.gz': gzipSync(CSV) })],
  ['a.xlsx', zipOf(WORKBOOK)],
])('damaged copies of %s', async (name, sample) => {
  expect((await surveyOf(name, Buffer.from(sample))).rows).toBeGreaterThan(0);
  for (const bytes of damagedCopies(Buffer.from(sample))) await expectReadOrRejected(name, bytes);
});

test.each(['xl/s1.xml', 'xl/styles.xml'])('workbooks with a damaged %s', async (path) => {
  for (const xml of damagedCopies(Buffer.from(WORKBOOK[path]!))) {
    await expectReadOrRejected('a.xlsx', zipOf({ ...WORKBOOK, [path]: xml }));
  }
});

describe('a packed file', () => {
  test.each([
    [/window is larger than 128 MB/, zstandardOf(CSV, { windowLog: 30 })],
    [/blocks are too small/, zstandardOf(CSV, { windowLog: 24, runs: 100_000, runBytes: 1 })],
    [/is truncated/, ZSTANDARD.subarray(0, -2)],
    [/more than 2000 times its size/, zipOf({ 'a.csv': CSV, 'b.csv': CSV }, 600 * 2 ** 20)],
    [/cannot be read/, zipOf({ 'a.csv': CSV }, 10)],
  ])('is rejected with %s', async (message, bytes) => {
    await expect(surveyOf('a', bytes)).rejects.toThrow(message);
  });

  test('is rejected at once if it declares too many entries', async () => {
    const bytes = zipOf({ 'a.csv': CSV, 'b.csv': CSV });
    for (const at of [-14, -12]) bytes.writeUInt16LE(60_000, bytes.length + at);
    await expect(surveyOf('a.zip', bytes)).rejects.toThrow(/more than 50000 entries/);
  });

  test('is rejected if an entry is encrypted', async () => {
    const writer = new ZipWriter(new Uint8ArrayWriter(), { password: 'x', zipCrypto: true });
    await writer.add('a.csv', new TextReader(CSV));
    await expect(surveyOf('a.zip', await writer.close())).rejects.toThrow(/encrypted/);
  });

  test('is unpacked in small chunks, and only up to the limit', async () => {
    const [table] = await unpackFile(await storeOf(zstandardOf(CSV, { runs: 24_000 })).open('a'));
    let largest = 0;
    const read = async () => {
      for await (const { length } of table!.chunks()) largest = Math.max(largest, length);
    };
    expect((await errorOf(read))?.message).toMatch(/unpacks to more than 1 GB/);
    expect(largest).toBeLessThan(2 ** 20);
  });

  test('may have several Zstandard frames, and skippable ones', async () => {
    const skippable = Buffer.from('502a4d1803000000616263', 'hex');
    const bytes = Buffer.concat([
      ZSTANDARD,
      skippable,
      zstandardOf(''),
      zstandardOf(CSV),
      skippable,
    ]);
    expect((await surveyOf('a.csv.zst', bytes)).rows).toBe(4);
  });
});
