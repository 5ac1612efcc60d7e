/**
 * Extends a schema record by record. Each record is accepted as a whole or rejected with a reason,
 * based on the table's schema and the records accepted before it. The additions of all accepted
 * records go to the catalog in one call:
 *
 *     const builder = new SchemaBuilder(table.schema);
 *     for (each record) error = builder.take(shape);        // an error rejects that record only
 *     if (builder.additions !== undefined) await catalog.extendSchema(id, builder.additions);
 *
 * If extendSchema() rejects the additions, another process changed the schema first: start over.
 */
import type { MeasureType } from '../../base/types.ts';
import { checkAdditions, lacksMeasure, missingFrom, type SchemaError } from './schema-additions.ts';
import type { Attribute } from './schema-columns.ts';
import type { SchemaAdditions, TableSchema } from './table-schema.ts';

/** The names and types of one record that the schema must contain. */
export interface RecordShape {
  readonly measureName: string;
  readonly measureType: MeasureType;
  readonly dimensions: readonly string[];
  /** The attributes of a multi-measure record; empty for other records. */
  readonly attributes: readonly Attribute[];
}

export class SchemaBuilder {
  #schema: TableSchema;
  /** The number of dimensions that the table may have (SchemaAdditions). */
  readonly dimensionsMax: number | undefined;
  readonly #accepted: SchemaAdditions[] = [];
  /** The last accepted record, all of whose names the schema contains. */
  #last: RecordShape | undefined;

  constructor(schema: TableSchema, dimensionsMax?: number) {
    this.#schema = schema;
    this.dimensionsMax = dimensionsMax;
  }

  /** The schema as it will be when the additions have been made. */
  get schema(): TableSchema {
    return this.#schema;
  }

  take(shape: RecordShape): SchemaError | undefined {
    if (this.#last !== undefined && isSame(shape, this.#last)) return undefined;
    if (addsNothing(this.#schema, shape)) return repeatedColumn(this.#schema, shape);
    const requested: SchemaAdditions = {
      measures: [
        { name: shape.measureName, type: shape.measureType, dimensions: shape.dimensions },
      ],
      attributes: shape.attributes,
      ...this.#limit,
    };
    const error = repeatedColumn(this.#schema, shape) ?? checkAdditions(this.#schema, requested);
    if (error !== undefined) return error;
    const missing = missingFrom(this.#schema, requested);
    if (missing !== undefined) {
      this.#accepted.push(missing);
      this.#schema = this.#schema.extended(missing);
    }
    this.#last = shape;
    return undefined;
  }

  /** Undefined when the table's schema lacks none of the names. */
  get additions(): SchemaAdditions | undefined {
    if (this.#accepted.length === 0) return undefined;
    return {
      measures: this.#accepted.flatMap(({ measures }) => measures),
      attributes: this.#accepted.flatMap(({ attributes }) => attributes),
      ...this.#limit,
    };
  }

  /** A declared key is the whole key, so the measure name must not tell rows apart. */
  get #limit(): Pick<SchemaAdditions, 'dimensionsMax' | 'hasOneMeasureName'> {
    const { dimensionsMax } = this;
    return {
      ...(dimensionsMax !== undefined && { dimensionsMax }),
      ...(this.#schema.kind.hasPrimaryKey && { hasOneMeasureName: true }),
    };
  }
}

/** The common case of a new series whose names are all known. It allocates next to nothing. */
function addsNothing(schema: TableSchema, shape: RecordShape): boolean {
  const { measureName: name, measureType, dimensions, attributes } = shape;
  if (attributes.length > 0 || schema.measures.get(name)?.type !== measureType) return false;
  return !lacksMeasure(schema, { name, dimensions });
}

/** Detects two names in one record that resolve to the same column because of a rename. */
function repeatedColumn(schema: TableSchema, shape: RecordShape): SchemaError | undefined {
  const { formerNames } = schema;
  if (formerNames.size === 0) return undefined;
  const names = new Set([...shape.dimensions, ...shape.attributes.map(({ name }) => name)]);
  const seen = new Map<string, string>();
  for (const written of names) {
    const name = formerNames.get(written) ?? written;
    const other = seen.get(name);
    if (other !== undefined) {
      const former = written === name ? other : written;
      return { kind: 'repeated-column', name, former };
    }
    seen.set(name, written);
  }
  return undefined;
}

/** Lists are compared by identity, because similar new series share one list. */
function isSame(a: RecordShape, b: RecordShape): boolean {
  return (
    a.dimensions === b.dimensions &&
    a.attributes === b.attributes &&
    a.measureName === b.measureName &&
    a.measureType === b.measureType
  );
}
