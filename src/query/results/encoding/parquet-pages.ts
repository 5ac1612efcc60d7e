/**
 * Encodes a result as a Parquet file, with the writer of UNLOAD. A page is one row group, followed
 * by what the file's footer says about it:
 *
 *     column chunks │ RowGroupSizes as JSON │ length of that JSON
 *
 * Readers start at the footer, so they reject a file that was interrupted.
 */

import { ServiceError } from '../../../base/errors.ts';
import { PARQUET_RESULT_CHUNKS_MAX } from '../../../base/limits/query.ts';
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import { MAGIC, ParquetFooter, RowGroupWriter } from '../../../codecs/parquet/api.ts';
import { movable } from '../../../host/threads/thread-messages.ts';
import type { ResultColumn } from '../../analyse/types.ts';
import { parquetSchema } from '../files/parquet-schema.ts';
import { columnarEncoder, type ResultFraming, rowsThatFit } from './columnar-encoder.ts';

const LENGTH_BYTES = 4;

export const PARQUET_ROW_GROUPS = columnarEncoder((types, { bytesMax }) => {
  const columns = types.map((type) => ({ name: '', type }));
  const group = new RowGroupWriter(parquetSchema(columns, 'INT64'), true);
  let bytesLeft = bytesMax;
  return {
    append(vectors, from, until) {
      const { rows, bytes } = rowsThatFit(vectors, from, until, bytesLeft);
      if (rows > 0) group.add(vectors, from, from + rows);
      bytesLeft -= bytes;
      return rows;
    },
    finish() {
      if (group.rows === 0) return movable(new Uint8Array());
      const { bytes, sizes } = group.take();
      const json = Buffer.from(JSON.stringify(sizes));
      const page = Buffer.allocUnsafeSlow(
        sumOf(bytes, ({ length }) => length) + json.length + LENGTH_BYTES,
      );
      let at = 0;
      for (const piece of [...bytes, json]) {
        page.set(piece, at);
        at += piece.length;
      }
      page.writeUInt32LE(json.length, at);
      return movable(page);
    },
  };
});

export function parquetFraming(columns: readonly ResultColumn[]): ResultFraming {
  const schema = parquetSchema(columns, 'INT64');
  const footer = new ParquetFooter(schema, true);
  let chunks = 0;
  return {
    begin: () => [MAGIC],
    page({ buffer, byteOffset, length }) {
      chunks += schema.leaves.length;
      if (chunks > PARQUET_RESULT_CHUNKS_MAX) throw tooLarge();
      const page = Buffer.from(buffer, byteOffset, length);
      const jsonEnd = length - LENGTH_BYTES;
      const groupEnd = jsonEnd - page.readUInt32LE(jsonEnd);
      footer.add(JSON.parse(page.toString('utf8', groupEnd, jsonEnd)));
      return [page.subarray(0, groupEnd)];
    },
    end: () => footer.bytes(),
    fail: (reason) => [reason],
  };
}

function tooLarge(): ServiceError {
  return new ServiceError(
    'QueryExecutionException',
    'The result is too large for one Parquet file. Use format=arrow, or narrow the time range.',
  );
}
