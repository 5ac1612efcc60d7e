/**
 * Encodes a result for the Query response: its rows as the JSON elements of `Rows`, and its column
 * types as `ColumnInfo`.
 *
 *   VectorView + logical type ──► DatumWriter (row → bytes) ──► {"Data":[…]},{"Data":[…]}, …
 *
 * A writer is created once per column of a chunk and called for each row. Every writer ends with a
 * comma; the last one is replaced by the end of the list.
 */
import { assertDefined } from '../../../base/assert.ts';
import { validation } from '../../../base/errors.ts';
import {
  type ResultChunk,
  type ResultStream,
  type VectorView,
  type ViewOf,
  viewOf,
} from '../../../engine/api.ts';
import { RunFailure } from '../../../scan/api.ts';
import { displayType, hasTrait, type ResultColumn, type SqlType } from '../../analyse/types.ts';
import {
  formatDate,
  formatIntervalDaySecond,
  formatIntervalYearMonth,
  formatTimeCells,
} from '../../functions/format-time.ts';
import {
  PageBuffer,
  Piece,
  putBigint,
  putDouble,
  putInteger,
  putTimestamp,
  SCALAR_BYTES_MAX,
  type SparePages,
} from './page-buffer.ts';
import type { EncodedPage, PageRequest } from './worker-protocol.ts';

type DatumWriter = (out: PageBuffer, row: number) => void;

const ROW = new Piece('{"Data":[');
const ROW_END = new Piece(']},');
const NULL_DATUM = new Piece('{"NullValue":true},');
const SCALAR = new Piece('{"ScalarValue":');
const SCALAR_TEXT = new Piece('{"ScalarValue":"');
const SCALAR_TEXT_END = new Piece('"},');
const VALUE_END = new Piece('},');
const ARRAY = new Piece('{"ArrayValue":[');
const SERIES = new Piece('{"TimeSeriesValue":[');
const LIST_END = new Piece(']},');
const POINT = new Piece('{"Time":"');
const POINT_VALUE = new Piece('","Value":');
const STRUCT = new Piece('{"RowValue":{"Data":[');
const STRUCT_END = new Piece(']}},');

/** Bytes of a number or a time, with the JSON around it. */
const DATUM_BYTES_MAX = SCALAR_TEXT.length + SCALAR_BYTES_MAX + SCALAR_TEXT_END.length;
/** Bytes of the time of a point, with the JSON around it. */
const POINT_BYTES_MAX = POINT.length + SCALAR_BYTES_MAX + POINT_VALUE.length;

/** Returns a function that writes a row of the chunk, followed by a comma. */
export function rowWriter(chunk: ResultChunk, types: readonly SqlType[]): DatumWriter {
  const writers = columnWriters(chunk, types);
  return (out, row) => {
    out.reserve(ROW.length);
    out.put(ROW);
    for (let i = 0; i < writers.length; i++) writers[i]!(out, row);
    out.closeWith(ROW_END);
  };
}

/**
 * Creates the column writers. Adjacent varchar columns share one writer, as do adjacent double
 * columns. These two writers handle most values.
 */
function columnWriters(chunk: ResultChunk, types: readonly SqlType[]): readonly DatumWriter[] {
  const writers: DatumWriter[] = [];
  for (let at = 0; at < types.length; ) {
    const type = assertDefined(types[at], 'a type');
    const from = at;
    do at += 1;
    while (types[at]?.kind === type.kind && (type.kind === 'varchar' || type.kind === 'double'));
    const views = Array.from({ length: at - from }, (_, i) => chunk.column(from + i));
    if (type.kind === 'varchar')
      writers.push(stringsWriter(views.map((view) => viewOf(view, 'varchar'))));
    else if (type.kind === 'double')
      writers.push(doublesWriter(views.map((view) => viewOf(view, 'double'))));
    else writers.push(datumWriter(assertDefined(views[0], 'a column'), type));
  }
  return writers;
}

function datumWriter(view: VectorView, type: SqlType): DatumWriter {
  const write = valueWriter(view, type);
  if (view.allValid) return write;
  return (out, row) => {
    if (view.isNull(row)) putNull(out);
    else write(out, row);
  };
}

function putNull(out: PageBuffer): void {
  out.reserve(NULL_DATUM.length);
  out.put(NULL_DATUM);
}

function valueWriter(view: VectorView, type: SqlType): DatumWriter {
  switch (type.kind) {
    case 'array':
      return arrayWriter(viewOf(view, 'list'), type.element);
    case 'timeseries':
      return seriesWriter(viewOf(view, 'list'), type.value);
    case 'row':
      return structWriter(
        view,
        type.fields.map((field) => field.type),
      );
    case 'unknown':
      return putNull;
    case 'varchar': {
      const texts = viewOf(view, 'varchar');
      return (out, row) => putTextDatum(out, texts.text(row));
    }
    default: {
      const put = assertDefined(scalarWriter(view, type), `the wire form of ${type.kind}`);
      return (out, row) => {
        out.reserve(DATUM_BYTES_MAX);
        out.put(SCALAR_TEXT);
        put(out, row);
        out.put(SCALAR_TEXT_END);
      };
    }
  }
}

/**
 * Writes the text of a number, time, interval or truth value, which needs neither quotes nor
 * escapes here, and at most SCALAR_BYTES_MAX bytes. Returns undefined for all other types.
 */
export function scalarWriter(view: VectorView, { kind }: SqlType): DatumWriter | undefined {
  switch (kind) {
    case 'boolean': {
      const { bytes } = viewOf(view, 'boolean');
      return (out, row) => out.putAscii(bytes[row] === 0 ? 'false' : 'true');
    }
    case 'double': {
      const { doubles } = viewOf(view, 'double');
      return (out, row) => putDouble(out, doubles[row]!);
    }
    case 'integer':
      return integerWriter(view, putInteger);
    case 'date':
      return integerWriter(view, (out, days) => out.putAscii(formatDate(days)));
    case 'interval-year-month':
      return integerWriter(view, (out, months) => out.putAscii(formatIntervalYearMonth(months)));
    case 'bigint':
      return cellsWriter(view, putBigint);
    case 'timestamp':
      return cellsWriter(view, putTimestamp);
    case 'time':
      return cellsWriter(view, (out, lo, hi) => out.putAscii(formatTimeCells(lo, hi)));
    case 'interval-day-second': {
      const { bigints } = viewOf(view, 'bigint');
      return (out, row) => out.putAscii(formatIntervalDaySecond(bigints[row]!));
    }
    default:
      return undefined;
  }
}

function integerWriter(
  view: VectorView,
  put: (out: PageBuffer, value: number) => void,
): DatumWriter {
  const { ints } = viewOf(view, 'integer');
  return (out, row) => put(out, ints[row]!);
}

/** `put` gets the halves of each cell. */
function cellsWriter(
  view: VectorView,
  put: (out: PageBuffer, lo: number, hi: number) => void,
): DatumWriter {
  const { cells32 } = viewOf(view, 'bigint');
  return (out, row) => put(out, cells32[row * 2]!, cells32[row * 2 + 1]!);
}

function doublesWriter(views: readonly ViewOf<'double'>[]): DatumWriter {
  const columns = views.map(({ doubles }) => doubles);
  const withNulls = views.map((view) => (view.allValid ? undefined : view));
  return (out, row) => {
    out.reserve(columns.length * DATUM_BYTES_MAX);
    for (let i = 0; i < columns.length; i++) {
      if (withNulls[i]?.isNull(row) === true) {
        out.put(NULL_DATUM);
        continue;
      }
      out.put(SCALAR_TEXT);
      putDouble(out, columns[i]![row]!);
      out.put(SCALAR_TEXT_END);
    }
  };
}

function putTextDatum(out: PageBuffer, text: string): void {
  out.reserve(SCALAR.length);
  out.put(SCALAR);
  out.putText(text);
  out.reserve(VALUE_END.length);
  out.put(VALUE_END);
}

/**
 * Writes adjacent varchar columns. Consecutive rows of a series have the same strings, which are
 * copied from the previous row if it is in the same page.
 */
function stringsWriter(views: readonly ViewOf<'varchar'>[]): DatumWriter {
  const last = views.map((): string | null | undefined => undefined);
  let written:
    | { readonly page: PageBuffer; readonly from: number; readonly length: number }
    | undefined;
  return (out, row) => {
    let isSame = written?.page === out;
    for (let i = 0; i < views.length; i++) {
      const view = views[i]!;
      const text = view.allValid || !view.isNull(row) ? view.text(row) : null;
      if (text === last[i]) continue;
      last[i] = text;
      isSame = false;
    }
    if (isSame && written !== undefined) {
      out.repeat(written.from, written.length);
      return;
    }
    const from = out.at;
    for (const text of last) {
      if (text == null) putNull(out);
      else putTextDatum(out, text);
    }
    written = { page: out, from, length: out.at - from };
  };
}

function arrayWriter(list: ViewOf<'list'>, element: SqlType): DatumWriter {
  const write = datumWriter(list.child, element);
  return (out, row) => putList(out, ARRAY, { list, row, write });
}

function seriesWriter(list: ViewOf<'list'>, value: SqlType): DatumWriter {
  const [time, values] = viewOf(list.child, 'struct').fields;
  const { cells32 } = viewOf(time, 'bigint');
  const writeValue = datumWriter(assertDefined(values, 'the values of a series'), value);
  const write: DatumWriter = (out, at) => {
    out.reserve(POINT_BYTES_MAX);
    out.put(POINT);
    putTimestamp(out, cells32[at * 2]!, cells32[at * 2 + 1]!);
    out.put(POINT_VALUE);
    writeValue(out, at);
    out.closeWith(VALUE_END);
  };
  return (out, row) => putList(out, SERIES, { list, row, write });
}

function structWriter(view: VectorView, types: readonly SqlType[]): DatumWriter {
  const { fields } = viewOf(view, 'struct');
  const writers = types.map((type, at) => datumWriter(fields[at]!, type));
  return (out, row) => {
    out.reserve(STRUCT.length);
    out.put(STRUCT);
    for (const write of writers) write(out, row);
    out.closeWith(STRUCT_END);
  };
}

interface ListRow {
  readonly list: ViewOf<'list'>;
  readonly row: number;
  readonly write: DatumWriter;
}

function putList(out: PageBuffer, begin: Piece, { list, row, write }: ListRow): void {
  out.reserve(begin.length);
  out.put(begin);
  const from = list.offset(row);
  const until = from + list.length(row);
  // A row that is too long for the page is dropped, so the rest of it need not be written.
  for (let i = from; i < until && !out.isOverfull; i++) write(out, i);
  out.closeWith(LIST_END);
}

interface Position {
  readonly chunk: ResultChunk;
  readonly write: (out: PageBuffer, row: number) => void;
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

  async next({ rowsMax, bytesMax }: PageRequest): Promise<Omit<EncodedPage, 'progress'>> {
    let position = await this.#next();
    // The first page of a result of one chunk is estimated.
    const rowsExpected = Math.min(position?.chunk.rows ?? 0, rowsMax);
    const bytesExpected = this.#bytesExpected || rowsExpected * this.#types.length * CELL_BYTES;
    const out = new PageBuffer({ bytesMax, bytesExpected }, this.#spare);
    let rowCount = 0;
    while (position && rowCount < rowsMax) {
      const from = out.at;
      position.write(out, position.row);
      if (out.isOverfull) {
        if (rowCount === 0) throw new RunFailure('user', ROW_TOO_LARGE);
        out.at = from;
        break;
      }
      rowCount++;
      position.row++;
      if (position.row === position.chunk.rows) position = await this.#next();
    }
    this.#bytesExpected = out.at;
    return { rows: out.end(), rowCount, last: position === undefined };
  }

  /** Returns the next row to be written, or undefined after the last one. */
  async #next(): Promise<Position | undefined> {
    const current = this.#position;
    if (current && current.row < current.chunk.rows) return current;
    for (;;) {
      const chunk = await this.#stream.next();
      if (!chunk) {
        this.#position = undefined;
        return undefined;
      }
      if (chunk.rows === 0) continue;
      this.#position = { chunk, write: rowWriter(chunk, this.#types), row: 0 };
      return this.#position;
    }
  }
}

export type WireType =
  | { readonly ScalarType: string }
  | { readonly ArrayColumnInfo: { readonly Type: WireType } }
  | { readonly RowColumnInfo: readonly { readonly Name: string; readonly Type: WireType }[] }
  | { readonly TimeSeriesMeasureValueColumnInfo: { readonly Type: WireType } };

/** Caches the JSON by column list, which statements with the same cached plan share. */
const texts = new WeakMap<readonly ResultColumn[], string>();

/** Returns the JSON text of the `ColumnInfo` array, which is made once for all pages of a query. */
export function columnInfoJson(columns: readonly ResultColumn[]): string {
  const cached = texts.get(columns);
  if (cached !== undefined) return cached;
  const text = JSON.stringify(
    columns.map(({ name, type }) => ({ Name: name, Type: wireType(type) })),
  );
  texts.set(columns, text);
  return text;
}

/**
 * Returns the `Type` of a ColumnInfo. Throws ValidationException for types that a result cannot have.
 */
export function wireType(type: SqlType): WireType {
  switch (type.kind) {
    case 'interval-day-second':
      return { ScalarType: 'INTERVAL_DAY_TO_SECOND' };
    case 'interval-year-month':
      return { ScalarType: 'INTERVAL_YEAR_TO_MONTH' };
    case 'array':
      return { ArrayColumnInfo: { Type: wireType(type.element) } };
    case 'timeseries':
      return { TimeSeriesMeasureValueColumnInfo: { Type: wireType(type.value) } };
    case 'row':
      // Clients read the name of every field, so a field without one is named after its position.
      return {
        RowColumnInfo: type.fields.map((field, at) => ({
          Name: field.name ?? `field${at}`,
          Type: wireType(field.type),
        })),
      };
    default:
      if (hasTrait(type, 'returnable')) return { ScalarType: type.kind.toUpperCase() };
      throw validation(`A column of type ${displayType(type)} cannot be returned by a query`);
  }
}
