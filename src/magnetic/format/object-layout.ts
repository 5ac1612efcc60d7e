/**
 * The columns of an object, which is a Parquet file with rows of one table:
 *
 *   holds                field id       name in the file           in relations    type
 *   time                 1              time                       time            TIMESTAMP_NS
 *   version              2              ts_version                 ts_version      BIGINT
 *   measure name         3              measure_name               measure_name    VARCHAR
 *   dimension d          1000 + d       the dimension's            d<d>            VARCHAR
 *   measure column c     100000 + c     measure_value::double …    c<c>            its type's
 *                                       or the attribute's
 *   import or load       900000         ts_load                    c800000         VARCHAR
 *   replacing load       900001         ts_replaced_by             c800001         VARCHAR
 *   order of arrival     900002         ts:arrival                 c800002         TIMESTAMP_NS
 *   imported file        900003         ts:source                  c800003         VARCHAR
 *
 * Tessera finds columns only by field id, which never changes. The names are for other programs.
 * Some of them, including DuckDB, ignore ASCII case, so only the first of several names that differ
 * only in case is kept. The order of precedence is fixed columns, dimensions by id, attributes by
 * id. The other columns, and those whose names are invalid in a file, are named `ts_dimension_<id>`
 * and `ts_measure_<id>`. These cannot collide with user names, because names that resemble them
 * are replaced too.
 *
 * A relation is a SQL query whose columns have the names above. This module returns relations to
 * readers and accepts them for writing. All their timestamps are BIGINT nanoseconds.
 *
 * Pure.
 */
import { assert } from '../../base/assert.ts';
import { HIDDEN_COLUMNS } from '../../base/rows/hidden-columns.ts';
import type { StoredType } from '../../base/types.ts';
import { ATTRIBUTE_COLUMN_FIRST, SCALAR_TYPES, type TableSchema } from '../../catalog/api.ts';

export type ColumnContent =
  | { readonly kind: 'time' }
  | { readonly kind: 'version' }
  | { readonly kind: 'measure-name' }
  | { readonly kind: 'dimension'; readonly dimensionId: number }
  | { readonly kind: 'measure'; readonly columnId: number; readonly type: StoredType };

/** A column whose value is the same in all rows of a series. */
export type KeyColumn = Extract<ColumnContent, { readonly kind: 'dimension' | 'measure-name' }>;

export function isKeyColumn(column: ColumnContent): column is KeyColumn {
  return column.kind === 'dimension' || column.kind === 'measure-name';
}

export interface ObjectColumn {
  readonly holds: ColumnContent;
  readonly fieldId: number;
  /** The type of the column in the file, in DuckDB's words. */
  readonly type: string;
  /** The column's name in relations, which is made of letters, digits and `_`. */
  readonly name: string;
}

export interface NamedColumn extends ObjectColumn {
  readonly nameInFile: string;
}

/** A layout is plain data, so that it can be posted to a worker. */
export type ObjectLayout = readonly NamedColumn[];

export const TYPES: Readonly<Record<StoredType, string>> = {
  double: 'DOUBLE',
  bigint: 'BIGINT',
  varchar: 'VARCHAR',
  boolean: 'BOOLEAN',
  timestamp: 'TIMESTAMP_NS',
};

const TIME: NamedColumn = {
  holds: { kind: 'time' },
  fieldId: 1,
  type: 'TIMESTAMP_NS',
  name: 'time',
  nameInFile: 'time',
};
const VERSION: NamedColumn = {
  holds: { kind: 'version' },
  fieldId: 2,
  type: 'BIGINT',
  name: 'ts_version',
  nameInFile: 'ts_version',
};
const MEASURE_NAME: NamedColumn = {
  holds: { kind: 'measure-name' },
  fieldId: 3,
  type: 'VARCHAR',
  name: 'measure_name',
  nameInFile: 'measure_name',
};
const DIMENSION_FIELD_FIRST = 1_000;
export const MEASURE_FIELD_FIRST = 100_000;

/**
 * The layout of the columns with these ids, in the order of the file: dimensions, measure name,
 * time, version, measures.
 */
export function objectLayout(
  schema: TableSchema,
  ids: { readonly dimensions: Iterable<number>; readonly columns: Iterable<number> },
): ObjectLayout {
  const names = namesInFile(schema);
  const dimensions = ascending(ids.dimensions).map((id) => ({
    ...objectColumn({ kind: 'dimension', dimensionId: id }),
    nameInFile: names.dimension(id),
  }));
  const measures = ascending(ids.columns).map((id) => ({
    ...objectColumn({ kind: 'measure', columnId: id, type: measureTypeOf(schema, id) }),
    nameInFile: names.measure(id),
  }));
  return [...dimensions, MEASURE_NAME, TIME, VERSION, ...measures];
}

/** Describes a column without a schema, which is enough for readers. */
export function objectColumn(holds: ColumnContent): ObjectColumn {
  switch (holds.kind) {
    case 'time':
      return TIME;
    case 'version':
      return VERSION;
    case 'measure-name':
      return MEASURE_NAME;
    case 'dimension': {
      const fieldId = DIMENSION_FIELD_FIRST + holds.dimensionId;
      assert(fieldId < MEASURE_FIELD_FIRST, 'dimension ids end where measure columns begin');
      return { holds, fieldId, type: 'VARCHAR', name: `d${holds.dimensionId}` };
    }
    default: {
      const fieldId = MEASURE_FIELD_FIRST + holds.columnId;
      return { holds, fieldId, type: TYPES[holds.type], name: `c${holds.columnId}` };
    }
  }
}

function measureTypeOf(schema: TableSchema, columnId: number): StoredType {
  const builtIn = SCALAR_TYPES[columnId] ?? HIDDEN_COLUMNS.get(columnId)?.type;
  if (builtIn !== undefined) return builtIn;
  const attribute = schema.attributes[columnId - ATTRIBUTE_COLUMN_FIRST];
  assert(attribute !== undefined, `the schema has the measure column ${columnId}`);
  return attribute.type;
}

interface Names {
  dimension(id: number): string;
  measure(columnId: number): string;
}

function namesInFile(schema: TableSchema): Names {
  const scalars = SCALAR_TYPES.map((type) => `measure_value::${type}`);
  const taken = new Set(['time', 'measure_name', ...scalars]);
  const dimensions = schema.dimensions.map((name, id) =>
    freeName(name, `ts_dimension_${id}`, taken),
  );
  const attributes = schema.attributes.map(({ name }, i) =>
    freeName(name, `ts_measure_${ATTRIBUTE_COLUMN_FIRST + i}`, taken),
  );
  const measures = [...scalars, ...attributes];
  const nameAt = (names: readonly string[], id: number): string => {
    const name = names[id];
    assert(name !== undefined, `the schema has the column ${id}`);
    return name;
  };
  return {
    dimension: (id) => nameAt(dimensions, id),
    measure: (columnId) => HIDDEN_COLUMNS.get(columnId)?.name ?? nameAt(measures, columnId),
  };
}

/** DuckDB takes no control characters in names, and UTF-8 has no lone surrogates. */
const UNFIT = /[\p{Cc}\p{Cs}]/u;

/** Names of the columns that Tessera adds to files. Other cases of `ts_` were always replaced. */
const OWN_NAME =
  /^(Ts|tS|TS)_|^ts_(.*[A-Z]|version|load|replaced|dropped|non_finite|dimension|measure|nanoseconds)/;

function freeName(name: string, otherwise: string, taken: Set<string>): string {
  const folded = name.replace(/[A-Z]/g, (letter) => letter.toLowerCase());
  const isFree = name !== '' && !UNFIT.test(name) && !OWN_NAME.test(name);
  if (!isFree || taken.has(folded)) return otherwise;
  taken.add(folded);
  return name;
}

function ascending(ids: Iterable<number>): number[] {
  return [...new Set(ids)].sort((a, b) => a - b);
}
