/**
 * A table's schema: the names and types of its records. This is the only place that maps names to
 * stored data; everything else identifies columns by ID. IDs are stable for the table's lifetime:
 *
 *   dimension id   0, 1, 2 …            in the order of creation
 *   column id      0 measure_value::double    1 ::bigint    2 ::varchar    3 ::boolean
 *                  4 + i                attribute i of multi-measure records
 *
 * A renamed column keeps its ID, so the new name applies to all stored data at once. Writes may
 * still use the former name, which remains an alias until another column takes it:
 *
 *   temprature   (former)  ──┐
 *   temperature  (shown)   ──┴──► column 4
 *
 * A dropped attribute keeps its slot under a reserved name. Later writes under its old name create
 * a new column.
 *
 * A schema is immutable. `extended()` returns a larger one for additions that have been validated
 * (schema-additions.ts). A lookup by name computes one hash.
 */
import { assertDefined } from '../../base/assert.ts';
import { PersistentMap } from '../../base/collections/persistent-map.ts';
import { SLOT_DIMENSION } from '../../base/rows/names.ts';
import type { MeasureType, StoredType } from '../../base/types.ts';
import { TableKind } from '../kinds/table-kind.ts';
import type { TableTraits } from '../kinds/table-traits.ts';
import {
  ATTRIBUTE_COLUMN_FIRST,
  type Attribute,
  columnsOf,
  DROPPED,
  isDropped,
  SCALAR_TYPES,
  type ScalarType,
  type SchemaColumn,
} from './schema-columns.ts';
import type { TypeChange } from './type-change.ts';

export interface Measure {
  readonly type: MeasureType;
  /** Ids of the dimensions seen with this measure name, in the order of their appearance. */
  readonly dimensionIds: readonly number[];
}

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
  /** Whether a new measure name is refused if the table has one already. */
  readonly hasOneMeasureName?: boolean;
  /** The comments of new columns. Version 0.4.0 ignores them. */
  readonly comments?: readonly (readonly [column: string, comment: string])[];
}

interface SchemaFields {
  readonly dimensions: readonly string[];
  /** Ids by name, former names included. */
  readonly dimensionIds: ReadonlyMap<string, number>;
  /** Series keys of dimensions, by id, where they differ from the names. */
  readonly seriesKeys: ReadonlyMap<number, string>;
  readonly measures: PersistentMap<string, Measure>;
  readonly attributes: readonly Attribute[];
  /** Indexes by name, former names included. */
  readonly attributeIndexes: ReadonlyMap<string, number>;
  readonly scalarTypes: ReadonlySet<ScalarType>;
  /** Column comments, keyed by column name. */
  readonly comments: ReadonlyMap<string, string>;
  readonly declared?: SchemaJson['declared'];
  readonly positions?: SchemaJson['positions'];
  readonly kind: TableKind;
}

/** A schema as stored in snapshots. A measure is [name, type, dimension ids]. */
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
  /** The columns of CREATE TABLE in their order, followed by those that were added since. */
  readonly declared?: readonly string[] | undefined;
  /** The index of each converted attribute, and that of the attribute whose position it has. */
  readonly positions?: readonly (readonly [number, number])[] | undefined;
  /** Present from version 12 of snapshots on. */
  readonly traits?: TableTraits | undefined;
}

export class TableSchema {
  /** The names of the dimensions, by id. */
  readonly dimensions: readonly string[];
  readonly measures: ReadonlyMap<string, Measure>;
  readonly attributes: readonly Attribute[];
  /** The types for which the table has a measure_value::type column. */
  readonly scalarTypes: ReadonlySet<ScalarType>;
  readonly kind: TableKind;
  readonly #fields: SchemaFields;
  #columns: readonly SchemaColumn[] | undefined;
  #columnsByName: ReadonlyMap<string, SchemaColumn> | undefined;
  #formerNames: ReadonlyMap<string, string> | undefined;

  private constructor(fields: SchemaFields) {
    this.#fields = fields;
    this.dimensions = fields.dimensions;
    this.measures = fields.measures;
    this.attributes = fields.attributes;
    this.scalarTypes = fields.scalarTypes;
    this.kind = fields.kind;
  }

  static readonly empty = new TableSchema({
    dimensions: [],
    dimensionIds: new Map(),
    seriesKeys: new Map(),
    measures: PersistentMap.empty(),
    attributes: [],
    attributeIndexes: new Map(),
    scalarTypes: new Set(),
    comments: new Map(),
    kind: TableKind.plain,
  });

  /**
   * Whether a row without dimensions is kept beside any other, also by ON CONFLICT. That is so
   * unless the table has a primary key, or has no dimensions and is thus keyed by its time alone.
   */
  get hasOptionalKey(): boolean {
    return !this.kind.hasPrimaryKey && this.dimensions.some((name) => name !== SLOT_DIMENSION);
  }

  /**
   * Whether appended rows are stored with their order of arrival. A table that is not append-only
   * pays for that only once two rows without a key have shared a time.
   */
  get hasArrival(): boolean {
    const { hasTime, keepsEqualRows } = this.kind;
    return hasTime && (keepsEqualRows || this.dimensionId(SLOT_DIMENSION) !== undefined);
  }

  /** Resolves a current or former dimension name. */
  dimensionId(name: string): number | undefined {
    return this.#fields.dimensionIds.get(name);
  }

  /** Resolves a current or former attribute name. */
  attributeIndex(name: string): number | undefined {
    return this.#fields.attributeIndexes.get(name);
  }

  /**
   * The string that represents the dimension in a series' placement hash (spaceOf). It is the
   * dimension's original name, because series never move.
   */
  seriesKey(dimensionId: number): string | undefined {
    return this.#fields.seriesKeys.get(dimensionId) ?? this.dimensions[dimensionId];
  }

  /** Maps each former name to the column's current name. */
  get formerNames(): ReadonlyMap<string, string> {
    this.#formerNames ??= formerNamesOf(this.#fields);
    return this.#formerNames;
  }

  /** The comments of columns, and the descriptions of metrics (metric-descriptions.ts). */
  get comments(): ReadonlyMap<string, string> {
    return this.#fields.comments;
  }

  /** The measure names in ascending order, as SHOW MEASURES lists them. */
  get measureNames(): readonly string[] {
    return this.#fields.measures.sortedKeys;
  }

  /** The columns as they are stored. Users see shownColumns() of them. */
  get columns(): readonly SchemaColumn[] {
    this.#columns ??= columnsOf(this, new Map(this.#fields.positions));
    return this.#columns;
  }

  /** The columns in the order of CREATE TABLE; undefined if the table was not created that way. */
  get declaredColumns(): readonly SchemaColumn[] | undefined {
    return this.#fields.declared?.flatMap((name) => this.column(name) ?? []);
  }

  column(name: string): SchemaColumn | undefined {
    this.#columnsByName ??= new Map(this.columns.map((column) => [column.name, column]));
    return this.#columnsByName.get(name);
  }

  /** The schema with the additions, which must not conflict with it (checkAdditions). */
  extended(additions: SchemaAdditions): TableSchema {
    const { dimensions, dimensionIds, seriesKeys } = extendDimensions(this.#fields, additions);
    const { attributes, attributeIndexes } = extendAttributes(this.#fields, additions);
    const scalarTypes = new Set(this.scalarTypes);
    const changed = new Map<string, Measure>();
    for (const { name, type, dimensions: seen } of additions.measures) {
      const ids = new Set((changed.get(name) ?? this.measures.get(name))?.dimensionIds);
      for (const dimension of seen) ids.add(dimensionIds.get(dimension)!);
      changed.set(name, { type, dimensionIds: [...ids] });
      if (type !== 'multi') scalarTypes.add(type);
    }
    const added = [
      ...dimensions.slice(this.dimensions.length),
      ...[...scalarTypes].map((type) => `measure_value::${type}`),
      ...attributes.slice(this.attributes.length).map(nameOf),
    ];
    const { declared } = this.#fields;
    return new TableSchema({
      ...this.#fields,
      ...(additions.comments && {
        comments: new Map([...this.#fields.comments, ...additions.comments]),
      }),
      declared: declared && [...new Set([...declared, ...added])],
      dimensions,
      dimensionIds,
      seriesKeys,
      measures: this.#fields.measures.withAll(changed),
      attributes,
      attributeIndexes,
      scalarTypes,
    });
  }

  /** Returns the schema with these traits changed. */
  withTraits(changed: TableTraits): TableSchema {
    return this.withKind(this.kind.with(changed));
  }

  withKind(kind: TableKind): TableSchema {
    return new TableSchema({ ...this.#fields, kind });
  }

  /** Returns the schema with a column's comment set, or removed if the string is empty. */
  commented(column: string, comment: string): TableSchema {
    const comments = new Map(this.#fields.comments);
    if (comment === '') comments.delete(column);
    else comments.set(column, comment);
    return new TableSchema({ ...this.#fields, comments });
  }

  /** Returns the schema with a dimension or attribute renamed. No column may be named `to`. */
  renamed(name: string, to: string): TableSchema {
    const declared = this.#fields.declared?.map((each) => (each === name ? to : each));
    const fields = { ...withoutFormer(this.#fields, to), declared };
    const { dimensions, attributes } = fields;
    const comments = new Map(
      [...fields.comments].map(([of, text]) => [of === name ? to : of, text]),
    );
    const id = dimensions.indexOf(name);
    if (id >= 0) {
      return new TableSchema({
        ...fields,
        comments,
        dimensions: dimensions.with(id, to),
        dimensionIds: new Map(fields.dimensionIds).set(to, id),
        seriesKeys: new Map(fields.seriesKeys).set(
          id,
          assertDefined(this.seriesKey(id), 'a dimension'),
        ),
      });
    }
    const index = attributes.findIndex((attribute) => attribute.name === name);
    const attribute = { ...assertDefined(attributes[index], `column ${name}`), name: to };
    return new TableSchema({
      ...fields,
      comments,
      attributes: attributes.with(index, attribute),
      attributeIndexes: new Map(fields.attributeIndexes).set(to, index),
    });
  }

  /** Returns the schema without the attribute. For a former name, only the alias is removed. */
  dropped(name: string): TableSchema {
    const { attributes, attributeIndexes } = this.#fields;
    const index = attributes.findIndex((attribute) => attribute.name === name);
    const attribute = attributes[index];
    if (attribute === undefined) return new TableSchema(withoutFormer(this.#fields, name));
    const comments = new Map(this.#fields.comments);
    comments.delete(name);
    const placeholder = `${DROPPED}${index}`;
    const others = [...attributeIndexes].filter(([, at]) => at !== index);
    return new TableSchema({
      ...this.#fields,
      comments,
      declared: this.#fields.declared?.filter((each) => each !== name),
      attributes: attributes.with(index, { ...attribute, name: placeholder }),
      attributeIndexes: new Map(others).set(placeholder, index),
    });
  }

  /**
   * The schema without the measure name, which records may then use with any type. The column of
   * its values stays, so that queries that name it keep working.
   */
  withoutMeasure(name: string): TableSchema {
    return new TableSchema({ ...this.#fields, measures: this.#fields.measures.without(name) });
  }

  /** A column is dropped and added again with a new id. It keeps everything else. */
  retyped({ kind, name, type, keepsPosition }: TypeChange): TableSchema {
    if (kind === 'measure')
      return this.extended({ measures: [{ name, type, dimensions: [] }], attributes: [] });
    const index = assertDefined(this.attributeIndex(name), `column ${name}`);
    const aliases = [...this.#fields.attributeIndexes].filter(([, at]) => at === index);
    const fields = this.dropped(name).extended({
      measures: [],
      attributes: [{ name, type }],
    }).#fields;
    const attributeIndexes = new Map(fields.attributeIndexes);
    for (const [alias] of aliases) attributeIndexes.set(alias, this.attributes.length);
    const { comments, declared } = this.#fields;
    const positions = new Map(fields.positions);
    if (keepsPosition) positions.set(this.attributes.length, positions.get(index) ?? index);
    return new TableSchema({
      ...fields,
      attributeIndexes,
      comments,
      declared,
      positions: [...positions],
    });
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
    return this.#fields.comments.get(column);
  }

  toJson(): SchemaJson {
    const { declared, positions } = this.#fields;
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
      comments: [...this.#fields.comments],
      seriesKeys: [...this.#fields.seriesKeys],
      formerDimensions: formerIn(this.#fields.dimensionIds, this.dimensions),
      formerAttributes: formerIn(this.#fields.attributeIndexes, this.attributes.map(nameOf)),
      ...(unused.length > 0 && { unusedScalarTypes: unused }),
      ...(declared && { declared }),
      ...(positions && { positions }),
      ...this.kind.toJson(),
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
    const { dimensionIds, attributeIndexes } = schema.#fields;
    return new TableSchema({
      ...schema.#fields,
      scalarTypes: new Set([...schema.scalarTypes, ...(json.unusedScalarTypes ?? [])]),
      comments: new Map(json.comments),
      declared: json.declared,
      positions: json.positions,
      kind: TableKind.fromJson(json),
      seriesKeys: new Map(json.seriesKeys),
      dimensionIds: new Map([...dimensionIds, ...(json.formerDimensions ?? [])]),
      attributeIndexes: new Map([...attributeIndexes, ...(json.formerAttributes ?? [])]),
    });
  }
}

function nameOf({ name }: Attribute): string {
  return name;
}

function formerNamesOf(fields: SchemaFields): ReadonlyMap<string, string> {
  const { dimensions, dimensionIds, attributeIndexes } = fields;
  const names = fields.attributes.map(nameOf);
  return new Map([
    ...formerIn(dimensionIds, dimensions).map(([name, id]) => [name, dimensions[id]!] as const),
    ...formerIn(attributeIndexes, names).map(([name, at]) => [name, names[at]!] as const),
  ]);
}

/** Returns the aliases: names that resolve to a column whose current name is different. */
function formerIn(
  ids: ReadonlyMap<string, number>,
  displayed: readonly string[],
): readonly (readonly [string, number])[] {
  return ids.size === displayed.length
    ? []
    : [...ids].filter(([name, id]) => displayed[id] !== name).sort(([a], [b]) => (a < b ? -1 : 1));
}

/** Removes a former name from the column that it resolves to. */
function withoutFormer(fields: SchemaFields, name: string): SchemaFields {
  const without = (ids: ReadonlyMap<string, number>): ReadonlyMap<string, number> =>
    new Map([...ids].filter(([each]) => each !== name));
  return {
    ...fields,
    dimensionIds: without(fields.dimensionIds),
    attributeIndexes: without(fields.attributeIndexes),
  };
}

function extendDimensions(fields: SchemaFields, additions: SchemaAdditions) {
  const added = new Set(additions.dimensions);
  for (const measure of additions.measures) {
    for (const dimension of measure.dimensions) added.add(dimension);
  }
  const fresh = [...added].filter((name) => !fields.dimensionIds.has(name));
  if (fresh.length === 0) return fields;
  const first = fields.dimensions.length;
  const ids = fresh.map((name, i) => [name, first + i] as const);
  // A renamed dimension may already use this name as its series key.
  const taken = new Set(fields.seriesKeys.values());
  const others = ids.flatMap(([name, id]) =>
    taken.has(name) ? [[id, `${name}:${id}`] as const] : [],
  );
  return {
    dimensions: [...fields.dimensions, ...fresh],
    dimensionIds: new Map([...fields.dimensionIds, ...ids]),
    seriesKeys:
      others.length === 0 ? fields.seriesKeys : new Map([...fields.seriesKeys, ...others]),
  };
}

function extendAttributes(fields: SchemaFields, additions: SchemaAdditions) {
  const added = new Map(additions.attributes.map((attribute) => [attribute.name, attribute]));
  const fresh = [...added.values()].filter(({ name }) => !fields.attributeIndexes.has(name));
  if (fresh.length === 0) return fields;
  const first = fields.attributes.length;
  return {
    attributes: [...fields.attributes, ...fresh],
    attributeIndexes: new Map([
      ...fields.attributeIndexes,
      ...fresh.map(({ name }, i) => [name, first + i] as const),
    ]),
  };
}
