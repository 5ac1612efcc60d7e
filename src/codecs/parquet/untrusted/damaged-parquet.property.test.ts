/** A damaged Parquet file is read or rejected with its name, quickly and in little memory. */
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parquetMetadata, parquetReadObjects } from 'hyparquet';
import { compressors } from 'hyparquet-compressors';
import { ByteWriter, parquetWriteBuffer } from 'hyparquet-writer';
import { writeMetadata } from 'hyparquet-writer/src/metadata.js';
import { afterAll, expect, test } from 'vitest';
import { damagedCopies, errorOf } from '../../../../test/support/inputs/damaged-files.ts';
import { storeOf } from '../../../../test/support/inputs/packed-files.ts';
import { withEngine } from '../../../cli/transfer/local-engine.ts';
import { rowsOfGroups } from '../../../import/read/column-groups.ts';
import { openParquet } from '../../../import/read/parquet-reader.ts';
import { decompressPage } from './codecs.ts';
import { checkRuns, readerOf } from './page-values.ts';

const directory = await mkdtemp(join(tmpdir(), 'tessera-parquet-'));
afterAll(() => rm(directory, { recursive: true, force: true }));

async function writtenByDuckDb(options: string): Promise<Uint8Array> {
  const path = join(directory, 'rows.parquet');
  const sql = `SELECT i, nullif(i % 3, 0)::VARCHAR AS site, 'n' || i AS name,
    [i::INTEGER, NULL] AS list, {a: i::INTEGER % 2 = 0, b: ['x']} AS nested FROM range(60) t(i)`;
  await withEngine(directory, async (engine) => {
    const stream = await engine.run(`COPY (${sql}) TO '${path}' (FORMAT parquet, ${options})`);
    while ((await stream.next()) !== null);
  });
  return await readFile(path);
}

/** hyparquet-writer writes data pages of version 2. */
function writtenByHyparquet(): Uint8Array {
  const each = <T>(value: (at: number) => T) => Array.from({ length: 40 }, (_, at) => value(at));
  const buffer = parquetWriteBuffer({
    codec: 'UNCOMPRESSED',
    columnData: [
      { name: 'i', data: each((at) => at * at), type: 'INT32', encoding: 'DELTA_BINARY_PACKED' },
      {
        name: 'name',
        data: each((at) => `name ${at}`),
        type: 'STRING',
        encoding: 'DELTA_BYTE_ARRAY',
      },
      { name: 'site', data: each((at) => ['a', 'b', null][at % 3]), type: 'STRING' },
      { name: 'flag', data: each((at) => at < 20), type: 'BOOLEAN', encoding: 'RLE' },
    ],
  });
  return new Uint8Array(buffer);
}

async function cellsOf(bytes: Uint8Array): Promise<readonly (readonly (string | null)[])[]> {
  const { groups } = await openParquet(await storeOf(bytes).open('a.parquet'));
  const cells = [];
  for await (const batch of rowsOfGroups(groups)) cells.push(...batch.map((row) => row.cells));
  return cells;
}

test.each([
  ...['UNCOMPRESSED', 'SNAPPY', 'GZIP', 'ZSTD', 'BROTLI', 'LZ4_RAW'].map(
    (name) => `COMPRESSION ${name}`,
  ),
  'COMPRESSION UNCOMPRESSED, PARQUET_VERSION V2',
  'hyparquet-writer',
])('damaged copies of a file: %s', async (writer) => {
  const sample =
    writer === 'hyparquet-writer' ? writtenByHyparquet() : await writtenByDuckDb(writer);
  const objects = await parquetReadObjects({ file: Uint8Array.from(sample).buffer, compressors });
  const textOf = (value: unknown) =>
    typeof value === 'object' ? value && JSON.stringify(value) : String(value);
  expect(await cellsOf(sample)).toEqual(objects.map((row) => Object.values(row).map(textOf)));
  for (const bytes of damagedCopies(sample)) {
    const error = await errorOf(() => cellsOf(bytes));
    if (error === undefined) continue;
    expect(error.message, bytes.toString('base64')).toMatch(/^a\.parquet cannot be read: /);
    expect(String(error.cause)).not.toMatch(/call stack|allocation failed/);
  }
});

test.each([
  ['SNAPPY', '01fcfaffffff00', 1],
  ['SNAPPY', 'ffffffff0300', 2 ** 30 - 1],
  ['LZ4', '00000000fffffff800', 1],
  ['ZSTD', '28b52ffd0038020010780300107800', 10],
] as const)('a %s page of the bytes %s is rejected', (codec, hex, length) => {
  expect(() => decompressPage(codec, Buffer.from(hex, 'hex'), length)).toThrow();
});

test('an empty LZ4 page, as PyArrow writes it, is read', () => {
  expect(decompressPage('LZ4_RAW', Uint8Array.of(0), 0)).toHaveLength(0);
});

test.each(['feffffff0701', 'ffffffff07'])('the run %s is too long for its page', (hex) => {
  expect(() => checkRuns(readerOf(Buffer.from(hex, 'hex')), 0, 100)).toThrow(/longer than/);
});

test('a list in a page header or in the footer is not allocated at its declared length', async () => {
  const list = Buffer.from('19f5ffffff1f', 'hex');
  const sample = Buffer.from(writtenByHyparquet());
  for (const at of [4, sample.length - 8 - sample.readUInt32LE(sample.length - 8)]) {
    const bytes = Buffer.from(sample).fill(list, at, at + list.length);
    expect((await errorOf(() => cellsOf(bytes)))?.message).toMatch(
      /(?:page header|footer) (?:is|has)/,
    );
  }
});

test.each([
  [2n ** 40n, /more than 100000000 values in one column/],
  [90_000_000n, /column i: it has fewer values than rows/],
])('a row group that claims %d rows is rejected', async (rows, message) => {
  const sample = writtenByHyparquet();
  const metadata = parquetMetadata(Uint8Array.from(sample).buffer);
  metadata.row_groups[0]!.num_rows = rows;
  const footer = new ByteWriter();
  writeMetadata(footer, metadata as Parameters<typeof writeMetadata>[1]);
  const bytes = Buffer.concat([sample, new Uint8Array(footer.getBuffer()), Buffer.from('PAR1')]);
  await expect(cellsOf(bytes)).rejects.toThrow(message);
});
