/**
 * The schema of a table, which consists of the names and types in its records. Names meet what is
 * stored here alone, as everything else knows columns by ids. Each of these keeps its meaning as
 * long as the table exists:
 *
 *   dimension id   0, 1, 2 …            in the order of creation
 *   column id      0 measure_value::double    1 ::bigint    2 ::varchar    3 ::boolean
 *                  4 + i                attribute i of multi-measure records
 *
 * A column that is renamed keeps its id, so all that is stored has the new name at once. Records
 * may still have the former one, which belongs to the column until another column gets it:
 *
 *   temprature   (former)  ──┐
 *   temperature  (shown)   ──┴──► column 4
 *
 * An attribute that is dropped keeps its place under a name that no record can have. What is
 * written under its old name afterwards gets a new column.
 *
 * A schema is immutable. `extended()` returns a larger one for additions that were checked before
 * (schema-additions.ts). A look-up by name computes one hash.
 */
import { assertDefined } from '../base/assert.ts';
import { PersistentMap } from '../base/persistent-map.ts';
import type { MeasureType, StoredType } from '../base/types.ts';

/** Types of single-measure records. Their indexes are the column ids. */
export const SCALAR_TYPES = ['double', 'bigint', 'varchar', 'boolean'] as const;
export type ScalarType = (typeof SCALAR_TYPES)[number];
export const ATTRIBUTE_COLUMN_FIRST = SCALAR_TYPES.length;

export function scalarColumnId(type: ScalarType): number {
  return SCALAR_TYPES.indexOf(type);
}

export interface Measure {
  readonly type: MeasureType;
  /** Ids of the dimensions seen with this measure name, in the order of their appearance. */
  readonly dimensionIds: readonly number[];
}

export interface Attribute {
  readonly name: string;
  readonly type: StoredType;
}

export type SchemaColumn = { readonly comment?: string } & (
  | {
      readonly kind: 'dimension';
      readonly name: string;
      readonly type: 'varchar';
      readonly dimensionId: number;
    }
  | { readonly kind: 'measure_name'; readonly name: 'measure_name'; readonly type: 'varchar' }
  | { readonly kind: 'time'; readonly name: 'time'; readonly type: 'timestamp' }
  | {
      readonly kind: 'measure_value' | 'multi';
      readonly name: string;
      readonly type: StoredType;
      readonly columnId: number;
    }
);

/** The beginning of the names of dropped attributes, which is reserved (column-names.ts). */
const DROPPED = 'ts_dropped_';

/** Names that records add to a schema. The schema may already have some of them. */
export interface SchemaAdditions {
  /** These only fix an order; dimensions of a measure need not be repeated here. */
  readonly dimensions?: readonly string[];
  readonly measures: readonly {
    readonly name: string;
    readonly type: MeasureType;
    readonly dimensions: readonly string[];
  }[];
  readonly attributes: readonly { readonly name: string; readonly type: StoredType }[];
  /**
   * The number of dimensions that the table may have afterwards; DIMENSIONS_PER_TABLE_MAX when
   * absent.
   */
  readonly dimensionsMax?: number;
}

interface Parts {
  readonly dimensions: readonly string[];
  /** Ids by name, former names included. */
  readonly dimensionIds: PersistentMap<string, number>;
  /** Series keys of dimensions, by id, where they differ from the names. */
  readonly seriesKeys: ReadonlyMap<number, string>;
  readonly measures: PersistentMap<string, Measure>;
  readonly attributes: readonly Attribute[];
  /** Indexes by name, former names included. */
  readonly attributeIndexes: PersistentMap<string, number>;
  readonly scalarTypes: ReadonlySet<ScalarType>;
  /** Comments on columns, by the names of these. */
  readonly comments: ReadonlyMap<string, string>;
}

/** The form of a schema in snapshots. A measure is [name, type, dimension ids]. */
export interface SchemaJson {
  readonly dimensions: readonly string[];
  readonly measures: readonly (readonly [string, MeasureType, readonly number[]])[];
  readonly attributes: readonly (readonly [string, StoredType])[];
  /** Comments by column names. This and what follows is present from version 8 of snapshots on. */
  readonly comments?: readonly (readonly [string, string])[];
  readonly seriesKeys?: readonly (readonly [number, string])[];
  /** Former names with the ids of dimensions, or the indexes of attributes. */
  readonly formerDimensions?: readonly (readonly [string, number])[];
  readonly formerAttributes?: readonly (readonly [string, number])[];
  /** Types that have a measure_value column although all their measures have been dropped. */
  readonly unusedScalarTypes?: readonly ScalarType[];
}

export class TableSchema {
  /** The names of the dimensions, by id. */
  readonly dimensions: readonly string[];
  readonly measures: ReadonlyMap<string, Measure>;
  readonly attributes: readonly Attribute[];
  /** The types for which the table has a measure_value::type column. */
  readonly scalarTypes: ReadonlySet<ScalarType>;
  readonly #parts: Parts;
  #columns: readonly SchemaColumn[] | undefined;
  #columnsByName: ReadonlyMap<string, SchemaColumn> | undefined;
  #formerNames: ReadonlyMap<string, string> | undefined;

  private constructor(parts: Parts) {
    this.#parts = parts;
    this.dimensions = parts.dimensions;
    this.measures = parts.measures;
    this.attributes = parts.attributes;
    this.scalarTypes = parts.scalarTypes;
  }

  static readonly empty = new TableSchema({
    dimensions: [],
    dimensionIds: PersistentMap.empty(),
    seriesKeys: new Map(),
    measures: PersistentMap.empty(),
    attributes: [],
    attributeIndexes: PersistentMap.empty(),
    scalarTypes: new Set(),
    comments: new Map(),
  });

  /** The dimension that records mean by this name, which may be a former one. */
  dimensionId(name: string): number | undefined {
    return this.#parts.dimensionIds.get(name);
  }

  /** The attribute that records mean by this name, which may be a former one. */
  attributeIndex(name: string): number | undefined {
    return this.#parts.attributeIndexes.get(name);
  }

  /**
   * What stands for the dimension in the hashes that place a series (spaceOf). It is the name that
   * the dimension had first, as series never move.
   */
  seriesKey(dimensionId: number): string | undefined {
    return this.#parts.seriesKeys.get(dimensionId) ?? this.dimensions[dimensionId];
  }

  /** Former names with those that their columns have instead. */
  get formerNames(): ReadonlyMap<string, string> {
    this.#formerNames ??= formerNamesOf(this.#parts);
    return this.#formerNames;
  }

  /** The measure names in ascending order, as SHOW MEASURES lists them. */
  get measureNames(): readonly string[] {
    return this.#parts.measures.sortedKeys;
  }

  /** The columns in the order of DESCRIBE and `SELECT *`. */
  get columns(): readonly SchemaColumn[] {
    this.#columns ??= columnsOf(this);
    return this.#columns;
  }

  column(name: string): SchemaColumn | undefined {
    this.#columnsByName ??= new Map(this.columns.map((column) => [column.name, column]));
    return this.#columnsByName.get(name);
  }

  /** The schema with the additions, which must not conflict with it (checkAdditions). */
  extended(additions: SchemaAdditions): TableSchema {
    const { dimensions, dimensionIds, seriesKeys } = extendDimensions(this.#parts, additions);
    const { attributes, attributeIndexes } = extendAttributes(this.#parts, additions);
    const scalarTypes = new Set(this.scalarTypes);
    const changed = new Map<string, Measure>();
    for (const { name, type, dimensions: seen } of additions.measures) {
      const ids = new Set((changed.get(name) ?? this.measures.get(name))?.dimensionIds);
      for (const dimension of seen) ids.add(dimensionIds.get(dimension)!);
      changed.set(name, { type, dimensionIds: [...ids] });
      if (type !== 'multi') scalarTypes.add(type);
    }
    return new TableSchema({
      dimensions,
      dimensionIds,
      seriesKeys,
      measures: this.#parts.measures.withAll(changed),
      attributes,
      attributeIndexes,
      scalarTypes,
      comments: this.#parts.comments,
    });
  }

  /** The schema with another comment on a column, or with none for an empty text. */
  commented(column: string, comment: string): TableSchema {
    const comments = new Map(this.#parts.comments);
    if (comment === '') comments.delete(column);
    else comments.set(column, comment);
    return new TableSchema({ ...this.#parts, comments });
  }

  /** The schema in which the dimension or attribute has another name, which no column has. */
  renamed(name: string, to: string): TableSchema {
    const parts = withoutFormer(this.#parts, to);
    const { dimensions, attributes } = parts;
    const comments = new Map(
      [...parts.comments].map(([of, text]) => [of === name ? to : of, text]),
    );
    const id = dimensions.indexOf(name);
    if (id >= 0) {
      return new TableSchema({
        ...parts,
        comments,
        dimensions: dimensions.with(id, to),
        dimensionIds: parts.dimensionIds.with(to, id),
        seriesKeys: new Map(parts.seriesKeys).set(
          id,
          assertDefined(this.seriesKey(id), 'a dimension'),
        ),
      });
    }
    const index = attributes.findIndex((attribute) => attribute.name === name);
    const attribute = { ...assertDefined(attributes[index], `column ${name}`), name: to };
    return new TableSchema({
      ...parts,
      comments,
      attributes: attributes.with(index, attribute),
      attributeIndexes: parts.attributeIndexes.with(to, index),
    });
  }

  /**
   * The schema without the attribute. If this is only a former name of a column, records do not
   * mean that one by it any longer.
   */
  dropped(name: string): TableSchema {
    const { attributes, attributeIndexes } = this.#parts;
    const index = attributes.findIndex((attribute) => attribute.name === name);
    const attribute = attributes[index];
    if (attribute === undefined) return new TableSchema(withoutFormer(this.#parts, name));
    const comments = new Map(this.#parts.comments);
    comments.delete(name);
    const place = `${DROPPED}${index}`;
    const names = [...attributeIndexes].filter(([, at]) => at === index).map(([each]) => each);
    return new TableSchema({
      ...this.#parts,
      comments,
      attributes: attributes.with(index, { ...attribute, name: place }),
      attributeIndexes: attributeIndexes.withoutAll(names).with(place, index),
    });
  }

  /**
   * The schema without the measure name, which records may then use with any type. The column of
   * its values stays, so that queries that name it keep working.
   */
  withoutMeasure(name: string): TableSchema {
    return new TableSchema({ ...this.#parts, measures: this.#parts.measures.without(name) });
  }

  /** How many attributes have been dropped. */
  get droppedCount(): number {
    return this.attributes.filter(isDropped).length;
  }

  /** Whether rows may still have values in a measure column that has been dropped. */
  isDropped(columnId: number): boolean {
    const attribute = this.attributes[columnId - ATTRIBUTE_COLUMN_FIRST];
    return attribute !== undefined && isDropped(attribute);
  }

  commentOn(column: string): string | undefined {
    return this.#parts.comments.get(column);
  }

  toJson(): SchemaJson {
    const used = new Set([...this.measures.values()].map(({ type }) => type));
    const unused = SCALAR_TYPES.filter((type) => this.scalarTypes.has(type) && !used.has(type));
    return {
      dimensions: this.dimensions,
      measures: [...this.measures].map(([name, { type, dimensionIds }]) => [
        name,
        type,
        dimensionIds,
      ]),
      attributes: this.attributes.map(({ name, type }) => [name, type]),
      comments: [...this.#parts.comments],
      seriesKeys: [...this.#parts.seriesKeys],
      formerDimensions: formerIn(this.#parts.dimensionIds, this.dimensions),
      formerAttributes: formerIn(this.#parts.attributeIndexes, this.attributes.map(nameOf)),
      ...(unused.length > 0 && { unusedScalarTypes: unused }),
    };
  }

  static fromJson(json: SchemaJson): TableSchema {
    const { dimensions } = json;
    const schema = TableSchema.empty.extended({
      dimensions,
      measures: json.measures.map(([name, type, ids]) => ({
        name,
        type,
        dimensions: ids.map((id) => dimensions[id]!),
      })),
      attributes: json.attributes.map(([name, type]) => ({ name, type })),
    });
    const { dimensionIds, attributeIndexes } = schema.#parts;
    return new TableSchema({
      ...schema.#parts,
      scalarTypes: new Set([...schema.scalarTypes, ...(json.unusedScalarTypes ?? [])]),
      comments: new Map(json.comments),
      seriesKeys: new Map(json.seriesKeys),
      dimensionIds: dimensionIds.withAll(json.formerDimensions ?? []),
      attributeIndexes: attributeIndexes.withAll(json.formerAttributes ?? []),
    });
  }
}

function isDropped({ name }: Attribute): boolean {
  return name.startsWith(DROPPED);
}

function nameOf({ name }: Attribute): string {
  return name;
}

function formerNamesOf(parts: Parts): ReadonlyMap<string, string> {
  const { dimensions, dimensionIds, attributeIndexes } = parts;
  const names = parts.attributes.map(nameOf);
  return new Map([
    ...formerIn(dimensionIds, dimensions).map(([name, id]) => [name, dimensions[id]!] as const),
    ...formerIn(attributeIndexes, names).map(([name, at]) => [name, names[at]!] as const),
  ]);
}

/** The names by which records may mean a column that is shown by another one. */
function formerIn(
  ids: PersistentMap<string, number>,
  shown: readonly string[],
): readonly (readonly [string, number])[] {
  return ids.size === shown.length ? [] : [...ids].filter(([name, id]) => shown[id] !== name);
}

/** Takes the name away from the column that had it before. */
function withoutFormer(parts: Parts, name: string): Parts {
  return {
    ...parts,
    dimensionIds: parts.dimensionIds.without(name),
    attributeIndexes: parts.attributeIndexes.without(name),
  };
}

function extendDimensions(parts: Parts, additions: SchemaAdditions) {
  const added = new Set(additions.dimensions);
  for (const measure of additions.measures) {
    for (const dimension of measure.dimensions) added.add(dimension);
  }
  const fresh = [...added].filter((name) => !parts.dimensionIds.has(name));
  if (fresh.length === 0) return parts;
  const first = parts.dimensions.length;
  const ids = fresh.map((name, i) => [name, first + i] as const);
  // Another dimension may have had the name first. No name has a colon.
  const taken = new Set(parts.seriesKeys.values());
  const others = ids.flatMap(([name, id]) =>
    taken.has(name) ? [[id, `${name}:${id}`] as const] : [],
  );
  return {
    dimensions: [...parts.dimensions, ...fresh],
    dimensionIds: parts.dimensionIds.withAll(ids),
    seriesKeys: others.length === 0 ? parts.seriesKeys : new Map([...parts.seriesKeys, ...others]),
  };
}

function extendAttributes(parts: Parts, additions: SchemaAdditions) {
  const added = new Map(additions.attributes.map((attribute) => [attribute.name, attribute]));
  const fresh = [...added.values()].filter(({ name }) => !parts.attributeIndexes.has(name));
  if (fresh.length === 0) return parts;
  const first = parts.attributes.length;
  return {
    attributes: [...parts.attributes, ...fresh],
    attributeIndexes: parts.attributeIndexes.withAll(
      fresh.map(({ name }, i) => [name, first + i] as const),
    ),
  };
}

function columnsOf(schema: TableSchema): readonly SchemaColumn[] {
  const dimensions = schema.dimensions.map(
    (name, dimensionId): SchemaColumn => ({
      kind: 'dimension',
      name,
      type: 'varchar',
      dimensionId,
    }),
  );
  const scalars = SCALAR_TYPES.filter((type) => schema.scalarTypes.has(type)).map(
    (type): SchemaColumn => ({
      kind: 'measure_value',
      name: `measure_value::${type}`,
      type,
      columnId: scalarColumnId(type),
    }),
  );
  const attributes = schema.attributes.flatMap((attribute, i): readonly SchemaColumn[] => {
    const { name, type } = attribute;
    const columnId = ATTRIBUTE_COLUMN_FIRST + i;
    return isDropped(attribute) ? [] : [{ kind: 'multi', name, type, columnId }];
  });
  const columns: readonly SchemaColumn[] = [
    ...dimensions,
    { kind: 'measure_name', name: 'measure_name', type: 'varchar' },
    { kind: 'time', name: 'time', type: 'timestamp' },
    ...scalars,
    ...attributes,
  ];
  return columns.map((column) => {
    const comment = schema.commentOn(column.name);
    return comment === undefined ? column : { ...column, comment };
  });
}
