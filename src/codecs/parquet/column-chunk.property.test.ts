/** A damaged column chunk is either decoded or rejected, quickly and in little memory. */
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parquetMetadata } from 'hyparquet';
import { afterAll, expect, test } from 'vitest';
import { damagedCopies, errorOf } from '../../../test/support/inputs/damaged-files.ts';
import { withEngine } from '../../cli/transfer/local-engine.ts';
import { decodeChunk, ROW_BYTES } from './column-chunk.ts';
import { unpackDeltas } from './packed-integers.ts';
import { zstdDecoder } from './zstd.ts';

const ROWS = 100;
/** DuckDB chooses a different encoding for each of these columns. */
const COLUMNS = `i * i, nullif(i % 3, 0), i / 7, i % 2 = 0, nullif(i % 3, 0)::VARCHAR, 'n' || i`;

const directory = await mkdtemp(join(tmpdir(), 'tessera-chunks-'));
afterAll(() => rm(directory, { recursive: true, force: true }));

test.each([
  'COMPRESSION UNCOMPRESSED, PARQUET_VERSION V1',
  'COMPRESSION UNCOMPRESSED, PARQUET_VERSION V2',
  'COMPRESSION ZSTD, PARQUET_VERSION V2',
])('damaged copies of column chunks: %s', async (options) => {
  const path = join(directory, 'rows.parquet');
  await withEngine(directory, async (engine) => {
    const sql = `SELECT ${COLUMNS} FROM range(${ROWS}) t(i)`;
    const stream = await engine.run(`COPY (${sql}) TO '${path}' (FORMAT parquet, ${options})`);
    while ((await stream.next()) !== null);
  });
  const file = Uint8Array.from(await readFile(path));
  const decompress = await zstdDecoder();
  const memory = new ArrayBuffer(ROWS * ROW_BYTES);
  for (const { meta_data } of parquetMetadata(file.buffer).row_groups[0]!.columns) {
    const column = meta_data!;
    const from = Number(column.dictionary_page_offset || column.data_page_offset);
    const sample = file.subarray(from, from + Number(column.total_compressed_size));
    const decode = (bytes: Uint8Array) =>
      decodeChunk(column, { bytes, rows: ROWS, memory }, decompress);
    decode(sample);
    for (const bytes of damagedCopies(sample)) {
      const error = await errorOf(() => decode(bytes));
      if (error === undefined) continue;
      expect(error.message, bytes.toString('hex')).toMatch(
        /page|objects have|runs of|deltas|packed/,
      );
    }
  }
});

test('an endless varint among deltas is rejected', () => {
  const bytes = Buffer.concat([Buffer.from('80010402', 'hex'), Buffer.alloc(4_000_000, 0xff)]);
  expect(() => unpackDeltas(bytes, 0, new Int32Array(4))).toThrow(/more than 64 bits/);
});
