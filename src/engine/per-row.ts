/**
 * Row-at-a-time access to vectors, which adapts a function on single values to a vectorized
 * ScalarFunction. This is fast enough for strings. Numeric functions are several times faster if
 * they read the vectors directly.
 */
import { assert, assertNever } from '../base/assert.ts';
import type { VectorView } from '../base/rows/vector-view.ts';
import type { Engine, RunOptions } from './engine.ts';
import type { ScalarFunction, VectorValue } from './scalar-function.ts';
import type { ResultVector, VectorType } from './vector.ts';

/**
 * `Args` are the types of the values that the parameters have. They include null if `nulls` is
 * 'called'.
 */
export interface RowFunction<Args extends readonly VectorValue[]>
  extends Omit<ScalarFunction, 'run'> {
  apply(...args: Args): VectorValue;
}

export function perRow<Args extends readonly VectorValue[]>(fn: RowFunction<Args>): ScalarFunction {
  const { apply: _apply, ...declaration } = fn;
  const write = writerOf(fn.result);
  const skipNulls = fn.nulls === 'propagate';
  return {
    ...declaration,
    run(views, rows, out) {
      const readers = views.map(readerOf);
      const nullable = skipNulls ? views.filter((view) => !view.allValid) : [];
      const args: VectorValue[] = new Array<VectorValue>(views.length);
      for (let row = 0; row < rows; row++) {
        if (nullable.length > 0 && nullable.some((view) => view.isNull(row))) continue;
        for (let k = 0; k < readers.length; k++) args[k] = readers[k]!(row);
        write(out, row, fn.apply(...(args as unknown as Args)));
      }
    },
  };
}

/** Reads a whole result as arrays of values. Intended for tests and small results. */
export async function readRows(
  engine: Pick<Engine, 'run'>,
  sql: string,
  options?: RunOptions,
): Promise<VectorValue[][]> {
  const stream = await engine.run(sql, options);
  const rows: VectorValue[][] = [];
  for (let chunk = await stream.next(); chunk !== null; chunk = await stream.next()) {
    const current = chunk;
    const readers = stream.columns.map((_, k) => readerOf(current.column(k)));
    for (let row = 0; row < current.rows; row++) rows.push(readers.map((read) => read(row)));
  }
  return rows;
}

type Reader = (row: number) => VectorValue;
type Writer = (out: ResultVector, row: number, value: VectorValue) => void;

export function readerOf(view: VectorView): Reader {
  const read = presentReaderOf(view);
  return view.allValid ? read : (row) => (view.isNull(row) ? null : read(row));
}

function presentReaderOf(view: VectorView): Reader {
  switch (view.kind) {
    case 'boolean':
      return (row) => view.bytes[row] === 1;
    case 'integer':
      return (row) => view.ints[row]!;
    case 'bigint':
      return (row) => view.bigints[row]!;
    case 'double':
      return (row) => view.doubles[row]!;
    case 'varchar':
      return (row) => view.text(row);
    case 'list': {
      const readEntry = readerOf(view.child);
      return (row) => {
        const entries: VectorValue[] = [];
        const until = view.offset(row) + view.length(row);
        for (let i = view.offset(row); i < until; i++) entries.push(readEntry(i));
        return entries;
      };
    }
    case 'struct': {
      const readers = view.fields.map(readerOf);
      return (row) => Object.fromEntries(view.names.map((name, k) => [name, readers[k]!(row)]));
    }
    default:
      return assertNever(view);
  }
}

function writerOf(type: VectorType): Writer {
  const write = presentWriterOf(type);
  return (out, row, value) => {
    if (value === null) out.setNull(row);
    else write(out, row, value);
  };
}

function presentWriterOf(type: VectorType): Writer {
  if (typeof type === 'object') return 'list' in type ? listWriter(type.list) : structWriter(type);
  switch (type) {
    case 'boolean':
      return (out, row, value) => {
        out.bytes[row] = value === true ? 1 : 0;
      };
    case 'integer':
      return (out, row, value) => {
        out.ints[row] = Number(value);
      };
    case 'bigint':
      return (out, row, value) => {
        out.bigints[row] = typeof value === 'bigint' ? value : BigInt(value as number);
      };
    case 'double':
      return (out, row, value) => {
        out.doubles[row] = Number(value);
      };
    case 'varchar':
      return (out, row, value) => {
        out.setText(row, value as string);
      };
    default:
      return assertNever(type);
  }
}

function listWriter(entryType: VectorType): Writer {
  const writeEntry = writerOf(entryType);
  return (out, row, value) => {
    assert(Array.isArray(value), 'a function that returns a list returns an array');
    const entries = value as readonly VectorValue[];
    const offset = out.startList(row, entries.length);
    for (let i = 0; i < entries.length; i++) writeEntry(out.child, offset + i, entries[i]!);
  };
}

function structWriter(type: Extract<VectorType, { readonly struct: unknown }>): Writer {
  const writers = type.struct.map(([, fieldType]) => writerOf(fieldType));
  return (out, row, value) => {
    const fields = value as Readonly<Record<string, VectorValue>>;
    for (let k = 0; k < writers.length; k++) {
      writers[k]!(out.fields[k]!, row, fields[type.struct[k]![0]] ?? null);
    }
  };
}
