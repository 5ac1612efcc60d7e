/**
 * Writes rows as Parquet:
 *
 *     PAR1 │ row group │ row group │ … │ metadata │ its length │ PAR1
 *              └ a chunk of each leaf column: dictionary, pages
 *
 * A row group is kept in memory, compressed, until it is complete. DuckDB writes Parquet, too, but
 * no INT96, which the service has for timestamps (see docs/decisions), and only whole results.
 */

import {
  MAGIC,
  ParquetFooter,
  type ParquetSchema,
  RowGroupWriter,
} from '../../../codecs/parquet/api.ts';
import type { ResultChunk, VectorView } from '../../../engine/api.ts';
import type { ResultColumn } from '../../analyse/api.ts';
import type { FileEncoder, FileFormat } from './files-task.ts';
import { parquetSchema } from './parquet-schema.ts';

type Bound = readonly VectorView[];

/** Readers that use several threads give each some row groups. */
const ROW_GROUP_ROWS = 1_000_000;
const ROW_GROUP_BYTES = 64 * 1024 * 1024;

export class ParquetFormat implements FileFormat<Bound> {
  readonly #columns: number;
  readonly #schema: ParquetSchema;
  readonly #isCompressed: boolean;

  constructor(columns: readonly ResultColumn[], isCompressed: boolean) {
    this.#columns = columns.length;
    this.#schema = parquetSchema(columns, 'INT96');
    this.#isCompressed = isCompressed;
  }

  bind(chunk: ResultChunk): Bound {
    return Array.from({ length: this.#columns }, (_, at) => chunk.column(at));
  }

  open(): FileEncoder<Bound> {
    return new ParquetFile(this.#schema, this.#isCompressed);
  }
}

class ParquetFile implements FileEncoder<Bound> {
  readonly #group: RowGroupWriter;
  readonly #footer: ParquetFooter;
  #ready: Uint8Array[] = [MAGIC];

  constructor(schema: ParquetSchema, isCompressed: boolean) {
    this.#group = new RowGroupWriter(schema, isCompressed);
    this.#footer = new ParquetFooter(schema, isCompressed);
  }

  get heldBytes(): number {
    return this.#group.heldBytes;
  }

  add(views: Bound, from: number, until: number): void {
    this.#group.add(views, from, until);
    if (this.#group.rows >= ROW_GROUP_ROWS || this.heldBytes >= ROW_GROUP_BYTES) this.flush();
  }

  flush(): void {
    if (this.#group.rows === 0) return;
    const { bytes, sizes } = this.#group.take();
    this.#ready = this.#ready.concat(bytes);
    this.#footer.add(sizes);
  }

  take(): readonly Uint8Array[] {
    const ready = this.#ready;
    this.#ready = [];
    return ready;
  }

  end(): void {
    this.flush();
    this.#ready.push(...this.#footer.bytes());
  }
}
