/**
 * Formats values as strings, for CSV, partition names and types that Parquet lacks. Scalars are
 * formatted as in a query result. Arrays, rows and time series are JSON:
 *
 *     [1,2]    {"x":23.0,"y":"hello"}    [{"time":"1970-01-01 00:00:00.000000010Z","value":100.0}]
 */
import { assertDefined } from '../../../base/assert.ts';
import { type VectorView, viewOf } from '../../../engine/api.ts';
import type { SqlType } from '../../analyse/api.ts';
import { scalarWriter } from '../encoding/scalar-writer.ts';
import { PageBuffer, SCALAR_BYTES_MAX } from '../page-buffer.ts';

/** Returns the text of a row that is not NULL. */
export type TextOf = (row: number) => string;

export function valueText(view: VectorView, type: SqlType): TextOf {
  if (view.kind === 'varchar') return (row) => view.text(row);
  return nestedJson(view, type) ?? scalarText(view, type);
}

function scalarText(view: VectorView, type: SqlType): TextOf {
  // All rows of a type without values are NULL.
  const put = scalarWriter(view, type) ?? (() => {});
  const out = new PageBuffer({ bytesMax: SCALAR_BYTES_MAX, bytesExpected: SCALAR_BYTES_MAX });
  return (row) => {
    out.at = 0;
    put(out, row);
    return out.bytes.toString('latin1', 0, out.at);
  };
}

// --- JSON ---

function jsonText(view: VectorView, type: SqlType): TextOf {
  const text = nestedJson(view, type) ?? scalarJson(view, type);
  return view.allValid ? text : (row) => (view.isNull(row) ? 'null' : text(row));
}

function nestedJson(view: VectorView, type: SqlType): TextOf | undefined {
  switch (type.kind) {
    case 'array':
      return listJson(view, type.element);
    case 'timeseries': {
      const fields = [
        { name: 'time', type: { kind: 'timestamp' } as const },
        { name: 'value', type: type.value },
      ];
      return listJson(view, { kind: 'row', fields });
    }
    case 'row': {
      const struct = viewOf(view, 'struct');
      const fields = type.fields.map((field, at) => ({
        name: JSON.stringify(field.name ?? `field${at}`),
        text: jsonText(assertDefined(struct.fields[at], 'a field'), field.type),
      }));
      return (row) => `{${fields.map(({ name, text }) => `${name}:${text(row)}`).join(',')}}`;
    }
    default:
      return undefined;
  }
}

function listJson(view: VectorView, type: SqlType): TextOf {
  const list = viewOf(view, 'list');
  const element = jsonText(list.child, type);
  return (row) => {
    const from = list.offset(row);
    const elements = Array.from({ length: list.length(row) }, (_, i) => element(from + i));
    return `[${elements.join(',')}]`;
  };
}

function scalarJson(view: VectorView, type: SqlType): TextOf {
  const text = valueText(view, type);
  switch (type.kind) {
    case 'boolean':
    case 'integer':
    case 'bigint':
      return text;
    case 'double': {
      // JSON has no numbers for NaN and infinity.
      const { doubles } = viewOf(view, 'double');
      return (row) => (Number.isFinite(doubles[row]) ? text(row) : `"${text(row)}"`);
    }
    case 'timestamp':
      return (row) => `"${text(row)}Z"`;
    default:
      return (row) => JSON.stringify(text(row));
  }
}
