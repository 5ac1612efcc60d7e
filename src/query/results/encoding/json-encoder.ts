/**
 * What the JSON encodings share. Their pages are rows separated by commas, without the enclosing
 * brackets, so that an endpoint can splice them into its response.
 *
 * A writer is created once per column of a chunk and called for each row. Every writer ends with a
 * comma; the last one is replaced by the end of the list.
 */
import type { VectorView, ViewOf } from '../../../engine/api.ts';
import type { SqlType } from '../../analyse/types.ts';
import { PageBuffer, type Piece } from '../page-buffer.ts';
import type { Encoder, PageBuilder, TextRow } from './encoder.ts';
import type { DatumWriter } from './scalar-writer.ts';

interface JsonDialect extends Required<Pick<Encoder, 'toText'>> {
  /** Returns a function that writes a row of the vectors, followed by a comma. */
  rowWriter(vectors: readonly VectorView[], types: readonly SqlType[]): DatumWriter;
  rowJson(row: TextRow, types: readonly SqlType[]): string;
}

export function jsonEncoder({ rowWriter, rowJson, toText }: JsonDialect): Encoder {
  return {
    newPage(types, options): PageBuilder {
      const out = new PageBuffer(options, options.spare);
      return {
        append(vectors, from, until) {
          const write = rowWriter(vectors, types);
          for (let row = from; row < until; row++) {
            const start = out.at;
            write(out, row);
            if (!out.isOverfull) continue;
            out.at = start;
            return row - from;
          }
          return until - from;
        },
        finish: () => out.end(),
      };
    },
    fromText(rows, types, bytesMax) {
      const encoded: string[] = [];
      let bytes = 0;
      for (const row of rows) {
        const json = rowJson(row, types);
        bytes += Buffer.byteLength(json) + 1;
        if (bytes > bytesMax && encoded.length > 0) break;
        encoded.push(json);
      }
      return { rows: Buffer.from(encoded.join(',')), rowCount: encoded.length };
    },
    toText,
  };
}

/** Returns a writer of lists, whose elements `write` writes between `begin` and `end`. */
export function listWriter(
  list: ViewOf<'list'>,
  write: DatumWriter,
  [begin, end]: readonly [Piece, Piece],
): DatumWriter {
  return (out, row) => {
    out.reserve(begin.length);
    out.put(begin);
    const from = list.offset(row);
    const until = from + list.length(row);
    // A row that is too long for the page is dropped, so the rest of it need not be written.
    for (let i = from; i < until && !out.isOverfull; i++) write(out, i);
    out.closeWith(end);
  };
}

/** Returns a writer that calls all of these writers between `begin` and `end`. */
export function tupleWriter(
  writers: readonly DatumWriter[],
  [begin, end]: readonly [Piece, Piece],
): DatumWriter {
  return (out, row) => {
    out.reserve(begin.length);
    out.put(begin);
    for (let i = 0; i < writers.length; i++) writers[i]!(out, row);
    out.closeWith(end);
  };
}
