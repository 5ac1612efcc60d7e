/**
 * Encodes rows as the elements of `data` in a Trino response:
 *
 *   [7,0.5,"NaN",true,"text",null,"2026-01-02 03:04:05.000000000"],[…], …
 *
 * Arrays and rows are JSON arrays, and a time series is an array of `[time, value]` pairs.
 */
import { assertDefined } from '../../../base/assert.ts';
import { type VectorView, viewOf } from '../../../engine/api.ts';
import type { SqlType } from '../../analyse/types.ts';
import { formatZoned } from '../../functions/zoned-functions.ts';
import { Piece, SCALAR_BYTES_MAX } from '../page-buffer.ts';
import { type Encoder, itemType, type TextRow, type TextValue } from './encoder.ts';
import { jsonEncoder, listWriter, tupleWriter } from './json-encoder.ts';
import { type DatumWriter, scalarWriter } from './scalar-writer.ts';

const BRACKETS = [new Piece('['), new Piece('],')] as const;
const NULL = new Piece('null,');
const COMMA = new Piece(',');
const QUOTE = new Piece('"');
const QUOTE_END = new Piece('",');

const UNQUOTED: ReadonlySet<SqlType['kind']> = new Set(['boolean', 'integer', 'bigint', 'double']);
/** The fractional digits that nanoseconds have beyond milliseconds. */
const SUBMILLISECOND_DIGITS = 6;
/** Matches a JSON string, or captures a number or a boolean. */
const SCALAR = /"[^"\\]*(?:\\.[^"\\]*)*"|(true|false|[-\d][^,\]]*)/gs;

/** Returns how many fractional digits are cut off the values of a type. */
type DroppedDigits = (type: SqlType) => number;

/** `hasPreciseTimes` is whether the client supports more than millisecond precision. */
export function trinoJson({ hasPreciseTimes }: { readonly hasPreciseTimes: boolean }): Encoder {
  const dropped: DroppedDigits = ({ kind }) =>
    kind === 'interval-day-second' ||
    (!hasPreciseTimes && (kind === 'time' || kind === 'timestamp' || kind === 'timestamptz'))
      ? SUBMILLISECOND_DIGITS
      : 0;
  return jsonEncoder({
    rowWriter: (vectors, types) =>
      tupleWriter(
        types.map((type, at) => datumWriter(vectors[at]!, type, dropped)),
        BRACKETS,
      ),
    rowJson: (row, types) => `[${row.map((value, at) => jsonOf(value, types[at]!, dropped))}]`,
    toText(page, types) {
      // Numbers are quoted first, because parsing them would round 64-bit integers.
      const json = `[${Buffer.from(page)}]`.replace(SCALAR, (all, bare) =>
        bare ? `"${all}"` : all,
      );
      const rows = JSON.parse(json) as readonly TextRow[];
      return rows.map((row) => row.map((value, at) => padded(value, types[at]!, dropped)));
    },
  });
}

function datumWriter(view: VectorView, type: SqlType, dropped: DroppedDigits): DatumWriter {
  if (type.kind === 'unknown') return putNull;
  const write = valueWriter(view, type, dropped);
  if (view.allValid) return write;
  return (out, row) => (view.isNull(row) ? putNull(out, row) : write(out, row));
}

const putNull: DatumWriter = (out) => {
  out.reserve(NULL.length);
  out.put(NULL);
};

function valueWriter(view: VectorView, type: SqlType, dropped: DroppedDigits): DatumWriter {
  if (type.kind === 'timestamptz') return zonedWriter(view, dropped(type));
  switch (view.kind) {
    case 'list':
      return listWriter(view, datumWriter(view.child, itemType(type, 0), dropped), BRACKETS);
    case 'struct': {
      const fields = view.fields.map((field, at) =>
        datumWriter(field, itemType(type, at), dropped),
      );
      return tupleWriter(fields, BRACKETS);
    }
    case 'varchar':
      return (out, row) => {
        out.putText(view.text(row));
        out.reserve(COMMA.length);
        out.put(COMMA);
      };
    default:
      return scalarJsonWriter(view, type, dropped(type));
  }
}

function zonedWriter(view: VectorView, digits: number): DatumWriter {
  const [instants, names] = viewOf(view, 'struct').fields;
  const { bigints } = viewOf(instants!, 'bigint');
  const zones = viewOf(names!, 'varchar');
  return (out, row) => {
    const text = formatZoned(bigints[row]!, zones.text(row));
    const timeEnd = text.lastIndexOf(' ');
    out.putText(text.slice(0, timeEnd - digits) + text.slice(timeEnd));
    out.reserve(COMMA.length);
    out.put(COMMA);
  };
}

function scalarJsonWriter(view: VectorView, type: SqlType, digits: number): DatumWriter {
  const put = assertDefined(scalarWriter(view, type), `a writer for ${type.kind}`);
  const quoted: DatumWriter = (out, row) => {
    out.reserve(QUOTE.length + SCALAR_BYTES_MAX + QUOTE_END.length);
    out.put(QUOTE);
    put(out, row);
    out.at -= digits;
    out.put(QUOTE_END);
  };
  if (!UNQUOTED.has(type.kind)) return quoted;
  const unquoted: DatumWriter = (out, row) => {
    out.reserve(SCALAR_BYTES_MAX + COMMA.length);
    put(out, row);
    out.put(COMMA);
  };
  if (type.kind !== 'double') return unquoted;
  // JSON has no numbers for NaN and infinity.
  const { doubles } = viewOf(view, 'double');
  return (out, row) => (Number.isFinite(doubles[row]) ? unquoted(out, row) : quoted(out, row));
}

function jsonOf(value: TextValue, type: SqlType, dropped: DroppedDigits): string {
  if (value === null) return 'null';
  if (typeof value !== 'string') {
    return `[${value.map((item, at) => jsonOf(item, itemType(type, at), dropped))}]`;
  }
  const isNumber = type.kind !== 'double' || !/[a-z]/.test(value);
  if (UNQUOTED.has(type.kind) && isNumber) return value;
  return JSON.stringify(value.slice(0, value.length - dropped(type)));
}

/** Replaces the digits that were cut off with zeros, so that the value has the regular format. */
function padded(value: TextValue, type: SqlType, dropped: DroppedDigits): TextValue {
  if (typeof value === 'string') return value + '0'.repeat(dropped(type));
  return value?.map((item, at) => padded(item, itemType(type, at), dropped)) ?? null;
}
