/**
 * Validates the names that written records add to a table's schema. Names that already exist are
 * ignored, so retries and concurrent additions of the same names are harmless.
 *
 * One error rejects all additions of a call. Ingest therefore adds names record by record through
 * SchemaBuilder, and keeps the valid records.
 */

import {
  ATTRIBUTES_PER_TABLE_MAX,
  DIMENSIONS_PER_TABLE_MAX,
  MEASURE_NAMES_PER_TABLE_MAX,
} from '../../base/limits/write.ts';
import { SLOT_DIMENSION } from '../../base/rows/names.ts';
import type { MeasureType, StoredType } from '../../base/types.ts';
import type { SchemaAdditions, TableSchema } from './table-schema.ts';
import { freeNames, unusedNames } from './unused-names.ts';

export type SchemaError =
  | {
      readonly kind: 'measure-type-conflict';
      readonly name: string;
      readonly existing: MeasureType;
      readonly requested: MeasureType;
    }
  | {
      readonly kind: 'attribute-type-conflict';
      readonly name: string;
      readonly existing: StoredType;
      readonly requested: StoredType;
    }
  /** The name is used for both a dimension and an attribute. */
  | { readonly kind: 'name-conflict'; readonly name: string }
  /** The name is that of the time column. */
  | { readonly kind: 'time-name'; readonly name: string }
  /** The table has a primary key, and its rows have this other measure name. */
  | { readonly kind: 'second-measure-name'; readonly name: string; readonly existing: string }
  /** A record references one column by both its current and a former name. */
  | { readonly kind: 'repeated-column'; readonly name: string; readonly former: string }
  | {
      readonly kind: 'too-many';
      readonly what: 'dimensions' | 'measure names' | 'attributes';
      readonly max: number;
    };

export type ExtendOutcome =
  | { readonly kind: 'extended'; readonly schema: TableSchema }
  | { readonly kind: 'refused'; readonly error: SchemaError }
  /** The table was deleted in the meantime. */
  | { readonly kind: 'table-gone' };

/** The additions that the schema lacks; undefined when it has all of them. */
export function missingFrom(
  schema: TableSchema,
  additions: SchemaAdditions,
): SchemaAdditions | undefined {
  const dimensions = (additions.dimensions ?? []).filter(
    (name) => schema.dimensionId(name) === undefined,
  );
  const measures = additions.measures.filter((measure) => lacksMeasure(schema, measure));
  const attributes = additions.attributes.filter(
    ({ name }) => schema.attributeIndex(name) === undefined,
  );
  return dimensions.length + measures.length + attributes.length === 0
    ? undefined
    : {
        dimensions,
        measures,
        attributes,
        ...(additions.comments && { comments: additions.comments }),
      };
}

/** Whether the schema lacks the measure name, or one of these dimensions under that name. */
export function lacksMeasure(
  schema: TableSchema,
  measure: Pick<SchemaAdditions['measures'][number], 'name' | 'dimensions'>,
): boolean {
  const seen = schema.measures.get(measure.name)?.dimensionIds;
  if (seen === undefined) return true;
  const hasAll = seen.length === schema.dimensions.length;
  return measure.dimensions.some((name) => {
    const id = schema.dimensionId(name);
    return id === undefined || !(hasAll || seen.includes(id));
  });
}

/** Returns the first reason to reject the additions, or undefined. */
export function checkAdditions(
  schema: TableSchema,
  additions: SchemaAdditions,
): SchemaError | undefined {
  const measures = new Map<string, MeasureType>();
  const dimensions = new Set<string>(additions.dimensions);
  for (const { name, type, dimensions: seen } of additions.measures) {
    const existing = schema.measures.get(name)?.type ?? measures.get(name);
    if (existing !== undefined && existing !== type) {
      return { kind: 'measure-type-conflict', name, existing, requested: type };
    }
    if (additions.hasOneMeasureName && existing === undefined) {
      const [other] = [...schema.measures.keys(), ...measures.keys()];
      if (other !== undefined) return { kind: 'second-measure-name', name, existing: other };
    }
    measures.set(name, type);
    for (const dimension of seen) dimensions.add(dimension);
  }
  const attributes = new Map<string, StoredType>();
  for (const { name, type } of additions.attributes) {
    const index = schema.attributeIndex(name);
    const existing = index === undefined ? attributes.get(name) : schema.attributes[index]!.type;
    if (existing !== undefined && existing !== type) {
      return { kind: 'attribute-type-conflict', name, existing, requested: type };
    }
    attributes.set(name, type);
    if (dimensions.has(name) || schema.dimensionId(name) !== undefined) {
      return { kind: 'name-conflict', name };
    }
  }
  for (const name of dimensions) {
    if (schema.attributeIndex(name) !== undefined) return { kind: 'name-conflict', name };
  }
  const timeName = schema.kind.renamedTime;
  if (timeName && (dimensions.has(timeName) || attributes.has(timeName)))
    return { kind: 'time-name', name: timeName };
  return checkCounts(schema, {
    dimensions,
    measures,
    attributes,
    dimensionsMax: additions.dimensionsMax ?? DIMENSIONS_PER_TABLE_MAX,
  });
}

interface Names {
  readonly dimensions: ReadonlySet<string>;
  readonly measures: ReadonlyMap<string, MeasureType>;
  readonly attributes: ReadonlyMap<string, StoredType>;
  readonly dimensionsMax: number;
}

function checkCounts(schema: TableSchema, names: Names): SchemaError | undefined {
  const dimensions = count(
    names.dimensions.keys(),
    (name) => schema.dimensionId(name) === undefined && name !== SLOT_DIMENSION,
  );
  if (
    dimensions > 0 &&
    schema.dimensions.length + dimensions > names.dimensionsMax + unusedNames(schema).labels
  ) {
    return { kind: 'too-many', what: 'dimensions', max: names.dimensionsMax };
  }
  const measures = count(names.measures.keys(), (name) => !schema.measures.has(name));
  if (measures > 0 && measures > freeNames(schema).metrics) {
    return { kind: 'too-many', what: 'measure names', max: MEASURE_NAMES_PER_TABLE_MAX };
  }
  const attributes = count(
    names.attributes.keys(),
    (name) => schema.attributeIndex(name) === undefined,
  );
  if (attributes === 0) return undefined;
  if (schema.attributes.length - schema.droppedCount + attributes > ATTRIBUTES_PER_TABLE_MAX) {
    return { kind: 'too-many', what: 'attributes', max: ATTRIBUTES_PER_TABLE_MAX };
  }
  return undefined;
}

function count(names: Iterable<string>, matches: (name: string) => boolean): number {
  let found = 0;
  for (const name of names) if (matches(name)) found++;
  return found;
}
