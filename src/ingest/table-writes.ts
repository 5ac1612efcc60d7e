/**
 * Per-table state that ingest caches between requests: the forms and shapes that the schema is
 * known to contain, column types and tile routes.
 */

import { assertDefined } from '../base/assert.ts';
import type { TableId } from '../base/brand.ts';
import { HIDDEN_COLUMNS, isHiddenColumn } from '../base/rows/hidden-columns.ts';
import type { StoredType } from '../base/types.ts';
import {
  ATTRIBUTE_COLUMN_FIRST,
  SCALAR_TYPES,
  type TableEntry,
  type TableSchema,
} from '../catalog/api.ts';
import { type ColumnTypes, SeriesHasher } from '../memory/api.ts';
import type { TileIndex } from '../tiles/api.ts';
import type { MeasureShape } from './batch/measure-shape.ts';
import type { AdmittedForm, Series, SeriesForm } from './batch/series.ts';
import { TileRoutes } from './tile-routes.ts';
import { MULTI } from './value-type.ts';

export class TableWrites {
  readonly table: TableId;
  #isOutdated = false;
  #schema: TableSchema | undefined;
  #columnTypes: ColumnTypes | undefined;
  /** The key is weak, or each idle table would keep an old version of the tiles of all tables. */
  readonly #routes = new WeakMap<TileIndex, TileRoutes>();
  readonly #forms = new WeakMap<SeriesForm, AdmittedForm>();
  readonly #columns = new WeakMap<MeasureShape, Int32Array>();
  #lastShape: MeasureShape | undefined;
  #lastColumns: Int32Array | undefined;

  constructor(table: TableId) {
    this.table = table;
  }

  /** Whether columns have been renamed, so that cached names may refer to other columns. */
  get isOutdated(): boolean {
    return this.#isOutdated;
  }

  /** Returns a replacement with empty caches, and marks this object as outdated. */
  renewed(): TableWrites {
    this.#isOutdated = true;
    return new TableWrites(this.table);
  }

  columnTypes(schema: TableSchema): ColumnTypes {
    if (this.#columnTypes === undefined || this.#schema !== schema) {
      this.#schema = schema;
      this.#columnTypes = (columnId) => typeOfColumn(schema, columnId);
    }
    return this.#columnTypes;
  }

  /** Returns undefined unless the schema is known to have all names of the series. */
  admitted({ admitted, form }: Series): AdmittedForm | undefined {
    return admitted?.owner === this ? admitted : this.#forms.get(form);
  }

  /** The schema must contain all names of the form, and its measure name must have this type. */
  admit(form: SeriesForm, type: number, { schema, partitionKey }: TableEntry): AdmittedForm {
    const { names, measureName } = form;
    const dimensionIds = names.map((name) => assertDefined(schema.dimensionId(name), name));
    const keys = dimensionIds.map((id) => assertDefined(schema.seriesKey(id), 'a dimension'));
    const isByMeasure = partitionKey.kind === 'measure';
    // The record may have a former name of the dimension.
    const keyAt = isByMeasure
      ? -1
      : dimensionIds.indexOf(schema.dimensionId(partitionKey.name) ?? -1);
    const constantKey = isByMeasure ? measureName : '';
    const hasher = new SeriesHasher(keys, measureName, keyAt < 0 ? constantKey : keyAt);
    const admitted = { owner: this, type, dimensionIds, hasKeyDimension: keyAt >= 0, hasher };
    this.#forms.set(form, admitted);
    form.charge();
    return admitted;
  }

  /** The column of each value, if the schema has all of them with the right types, and none twice. */
  columnsOf(shape: MeasureShape, schema: TableSchema): Int32Array | undefined {
    if (shape === this.#lastShape) return this.#lastColumns;
    let columns = this.#columns.get(shape);
    if (columns === undefined) {
      columns = findColumns(shape, schema);
      if (columns === undefined) return undefined;
      this.#columns.set(shape, columns);
    }
    this.#lastShape = shape;
    this.#lastColumns = columns;
    return columns;
  }

  routes(tiles: TileIndex): TileRoutes {
    let routes = this.#routes.get(tiles);
    if (routes === undefined) {
      routes = new TileRoutes(this.table, tiles);
      this.#routes.set(tiles, routes);
    }
    return routes;
  }
}

function findColumns(shape: MeasureShape, schema: TableSchema): Int32Array | undefined {
  // The columns of single values are in the order of the type codes.
  if (shape.type !== MULTI) return Int32Array.of(shape.type - 1);
  const columns = new Int32Array(shape.length);
  for (const [at, { name, type }] of shape.attributes().entries()) {
    const index = schema.attributeIndex(name);
    if (index === undefined || schema.attributes[index]!.type !== type) return undefined;
    columns[at] = ATTRIBUTE_COLUMN_FIRST + index;
  }
  // After a rename, two names can refer to the same column.
  return schema.formerNames.size > 0 && new Set(columns).size < columns.length
    ? undefined
    : columns;
}

function typeOfColumn(schema: TableSchema, columnId: number): StoredType {
  if (isHiddenColumn(columnId)) return assertDefined(HIDDEN_COLUMNS.get(columnId), 'column').type;
  if (columnId < ATTRIBUTE_COLUMN_FIRST)
    return assertDefined(SCALAR_TYPES[columnId], 'scalar column');
  return assertDefined(schema.attributes[columnId - ATTRIBUTE_COLUMN_FIRST], 'attribute').type;
}
