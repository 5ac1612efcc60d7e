/**
 * Divides the rows of a result into pages, each in the encoding that its request asks for
 * (encoding/encodings.ts).
 */

import { LONG_ROW_BYTES_MAX } from '../../base/limits/query.ts';
import type { ResultStream, VectorView } from '../../engine/api.ts';
import { RunFailure } from '../../operators/api.ts';
import type { SqlType } from '../analyse/types.ts';
import { encoderOf } from './encoding/encodings.ts';
import type { SparePages } from './page-buffer.ts';
import type { EncodedPage, PageRequest } from './pages.ts';

/** A chunk of the result, and the next of its rows to be written. */
interface Position {
  readonly vectors: readonly VectorView[];
  readonly rows: number;
  row: number;
}

/** Size of a timestamp with its JSON wrapper. Other values, except strings, are smaller. */
const CELL_BYTES = 50;

const ROW_TOO_LARGE =
  'Query aborted as max page response size has been exceeded by the output result row';

/**
 * Writes the rows of a result as pages, which are limited in rows and bytes. Rows of a chunk that
 * do not fit wait for the next page. The next chunk is fetched before a page is sent, in order to
 * know whether the page is the last one.
 */
export class PageWriter {
  readonly #stream: ResultStream;
  readonly #types: readonly SqlType[];
  readonly #spare: SparePages | undefined;
  #position: Position | undefined;
  /** The size of the last page. The next one is probably as large. */
  #bytesExpected = 0;

  constructor(stream: ResultStream, types: readonly SqlType[], spare: SparePages | undefined) {
    this.#stream = stream;
    this.#types = types;
    this.#spare = spare;
  }

  async next({
    rowsMax,
    bytesMax,
    encoding,
    hasLongRows,
  }: PageRequest): Promise<Omit<EncodedPage, 'progress'>> {
    let position = await this.#next();
    // The first page of a result of one chunk is estimated.
    const rowsExpected = Math.min(position?.rows ?? 0, rowsMax);
    const bytesExpected = this.#bytesExpected || rowsExpected * this.#types.length * CELL_BYTES;
    const options = { bytesMax, bytesExpected, spare: this.#spare };
    const page = encoderOf(encoding).newPage(this.#types, options);
    let rowCount = 0;
    while (position && rowCount < rowsMax) {
      const until = Math.min(position.rows, position.row + rowsMax - rowCount);
      const appended = page.append(position.vectors, position.row, until);
      rowCount += appended;
      position.row += appended;
      if (rowCount === 0 && hasLongRows)
        return await this.next({ rowsMax: 1, bytesMax: LONG_ROW_BYTES_MAX, encoding });
      if (rowCount === 0) throw new RunFailure('user', ROW_TOO_LARGE);
      if (position.row < until) break;
      if (position.row === position.rows) position = await this.#next();
    }
    const rows = page.finish();
    this.#bytesExpected = rows.length;
    return { rows, rowCount, last: position === undefined };
  }

  /** Returns the next row to be written, or undefined after the last one. */
  async #next(): Promise<Position | undefined> {
    const current = this.#position;
    if (current && current.row < current.rows) return current;
    for (;;) {
      const chunk = await this.#stream.next();
      if (!chunk) {
        this.#position = undefined;
        return undefined;
      }
      if (chunk.rows === 0) continue;
      const vectors = this.#types.map((_, at) => chunk.column(at));
      this.#position = { vectors, rows: chunk.rows, row: 0 };
      return this.#position;
    }
  }
}
