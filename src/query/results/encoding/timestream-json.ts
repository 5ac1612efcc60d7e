/**
 * Encodes rows as the elements of `Rows` in a Timestream Query response:
 *
 *   {"Data":[{"ScalarValue":"7"},{"NullValue":true},{"ArrayValue":[…]}]},{"Data":[…]}, …
 */
import { assertDefined } from '../../../base/assert.ts';
import { type VectorView, type ViewOf, viewOf } from '../../../engine/api.ts';
import type { SqlType } from '../../analyse/types.ts';
import {
  type PageBuffer,
  Piece,
  putDouble,
  putTimestamp,
  SCALAR_BYTES_MAX,
} from '../page-buffer.ts';
import { itemType, type TextRow, type TextValue } from './encoder.ts';
import { jsonEncoder, listWriter, tupleWriter } from './json-encoder.ts';
import { type DatumWriter, scalarWriter } from './scalar-writer.ts';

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

/** Bytes of a number or a time, with its enclosing JSON. */
const DATUM_BYTES_MAX = SCALAR_TEXT.length + SCALAR_BYTES_MAX + SCALAR_TEXT_END.length;
/** Bytes of the time of a point, with its enclosing JSON. */
const POINT_BYTES_MAX = POINT.length + SCALAR_BYTES_MAX + POINT_VALUE.length;

export const TIMESTREAM_JSON = jsonEncoder({
  rowWriter,
  rowJson: (row, types) =>
    JSON.stringify({ Data: row.map((value, at) => datumOf(value, types[at]!)) }),
  toText(page) {
    const rows = JSON.parse(`[${Buffer.from(page)}]`) as readonly Row[];
    return rows.map(({ Data }) => Data.map(textOf));
  },
});

function rowWriter(vectors: readonly VectorView[], types: readonly SqlType[]): DatumWriter {
  const writers = columnWriters(vectors, types);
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
function columnWriters(
  vectors: readonly VectorView[],
  types: readonly SqlType[],
): readonly DatumWriter[] {
  const writers: DatumWriter[] = [];
  for (let at = 0; at < types.length;) {
    const type = assertDefined(types[at], 'a type');
    const from = at;
    do at += 1;
    while (types[at]?.kind === type.kind && (type.kind === 'varchar' || type.kind === 'double'));
    const views = vectors.slice(from, at);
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
    case 'timestamp':
      return timestampWriter(viewOf(view, 'bigint'));
    case 'unknown':
      return putNull;
    case 'varchar': {
      const texts = viewOf(view, 'varchar');
      return (out, row) => putTextDatum(out, texts.text(row));
    }
    default: {
      const put = assertDefined(scalarWriter(view, type), `a writer for ${type.kind}`);
      return (out, row) => {
        out.reserve(DATUM_BYTES_MAX);
        out.put(SCALAR_TEXT);
        put(out, row);
        out.put(SCALAR_TEXT_END);
      };
    }
  }
}

/** Nearly every result has timestamps, so they are written without an indirect call. */
function timestampWriter({ cells32 }: ViewOf<'bigint'>): DatumWriter {
  return (out, row) => {
    out.reserve(DATUM_BYTES_MAX);
    out.put(SCALAR_TEXT);
    putTimestamp(out, cells32[row * 2]!, cells32[row * 2 + 1]!);
    out.put(SCALAR_TEXT_END);
  };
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
  return listWriter(list, datumWriter(list.child, element), [ARRAY, LIST_END]);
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
  return listWriter(list, write, [SERIES, LIST_END]);
}

function structWriter(view: VectorView, types: readonly SqlType[]): DatumWriter {
  const { fields } = viewOf(view, 'struct');
  const writers = types.map((type, at) => datumWriter(fields[at]!, type));
  return tupleWriter(writers, [STRUCT, STRUCT_END]);
}

interface Row {
  readonly Data: readonly Datum[];
}

interface Datum {
  readonly NullValue?: true;
  readonly ScalarValue?: string;
  readonly ArrayValue?: readonly Datum[];
  readonly RowValue?: Row;
  readonly TimeSeriesValue?: readonly { readonly Time: string; readonly Value: Datum }[];
}

function datumOf(value: TextValue, type: SqlType): Datum {
  if (value === null) return { NullValue: true };
  if (typeof value === 'string') return { ScalarValue: value };
  if (type.kind === 'timeseries') {
    const points = value as readonly (readonly [string, TextValue])[];
    return {
      TimeSeriesValue: points.map(([Time, x]) => ({ Time, Value: datumOf(x, type.value) })),
    };
  }
  const items = value.map((item, at) => datumOf(item, itemType(type, at)));
  return type.kind === 'array' ? { ArrayValue: items } : { RowValue: { Data: items } };
}

function textOf({ ScalarValue, ArrayValue, RowValue, TimeSeriesValue }: Datum): TextValue {
  const points = TimeSeriesValue?.map(({ Time, Value }): TextRow => [Time, textOf(Value)]);
  return ScalarValue ?? points ?? (ArrayValue ?? RowValue?.Data)?.map(textOf) ?? null;
}
