/**
 * Validates a data model against its table and turns it into a plan: which columns supply the time,
 * dimensions and measures. A row yields one record for each planned measure that applies to it.
 */
import { MEASURES_PER_RECORD_MAX } from '../../base/limits/write.ts';
import {
  attributeNameError,
  dimensionNameError,
  type LoadAttribute,
  type LoadMapping,
  type LoadModel,
  measureNameError,
  type TableEntry,
} from '../../catalog/api.ts';
import { MULTI, nanosPerUnit, typeCode, unitCode } from '../../ingest/api.ts';
import {
  attributeName,
  CHOICE_ERROR,
  MAPPINGS_ERROR,
  mappingsOf,
  partitionKeyError,
} from '../measure-mappings.ts';

export interface PlannedColumn {
  /** The column of the file. */
  readonly source: string;
  /** The column of the table; for a single measure it has no meaning. */
  readonly name: string;
}

export interface PlannedMeasure {
  /** The name in the measure name column that rows must have; undefined: all rows. */
  readonly selects: string | undefined;
  /** The measure name of the records; undefined: the one in the row. */
  readonly name: string | undefined;
  /** Type codes as ingest has them. */
  readonly type: number;
  readonly values: readonly (PlannedColumn & { readonly type: number })[];
}

export interface LoadPlan {
  readonly timeColumn: string;
  readonly timeUnit: string;
  readonly nanosPerUnit: number;
  readonly dimensions: readonly PlannedColumn[];
  readonly measureNameColumn: string | undefined;
  readonly measures: readonly PlannedMeasure[];
}

type Target = Pick<TableEntry, 'partitionKey' | 'schema'>;

/** Returns a validation error message for the client, or undefined if the model is valid. */
export function modelError(model: LoadModel, table: Target): string | undefined {
  const { multiMeasureMappings: multi, mixedMeasureMappings: mixed, timeColumn } = model;
  if ((multi === undefined) === (mixed === undefined)) {
    return MAPPINGS_ERROR;
  }
  if (timeColumn === undefined) return 'The data model needs a TimeColumn.';
  const { dimensions, measures } = planOf(model, table);
  const names = dimensions.map(({ name }) => name);
  const nameSet = new Set(names);
  return (
    mappingsOf(model)
      .map((mapping) => mappingError(mapping, model))
      .find(Boolean) ??
    names.map((each) => dimensionNameError(each)).find(Boolean) ??
    repeated(names, 'dimension') ??
    measures.map((measure) => measureError(measure, nameSet)).find(Boolean) ??
    partitionKeyError(table, names)
  );
}

/** Builds the plan for a valid model. */
export function planOf(model: LoadModel, { schema }: Pick<Target, 'schema'>): LoadPlan {
  const { timeColumn = '', timeUnit = 'MILLISECONDS', measureNameColumn } = model;
  const typeOf = ({ measureValueType: type, ...attribute }: LoadAttribute): number => {
    if (type !== undefined) return typeCode(type);
    const known = schema.attributes[schema.attributeIndex(attributeName(attribute)) ?? -1];
    return typeCode(known?.type.toUpperCase() ?? 'DOUBLE');
  };
  return {
    timeColumn,
    timeUnit,
    nanosPerUnit: nanosPerUnit(unitCode(timeUnit)),
    measureNameColumn,
    dimensions: model.dimensionMappings.map(({ sourceColumn, destinationColumn }) => ({
      source: sourceColumn ?? destinationColumn ?? '',
      name: destinationColumn ?? sourceColumn ?? '',
    })),
    measures: mappingsOf(model).map((mapping) => {
      const { measureName, targetMeasureName, sourceColumn = '', measureValueType } = mapping;
      const type = typeCode(measureValueType);
      const attributes = mapping.multiMeasureAttributeMappings ?? [];
      const isNamed = measureNameColumn !== undefined;
      return {
        selects: isNamed ? measureName : undefined,
        name: targetMeasureName ?? measureName ?? (isNamed ? undefined : sourceColumn),
        type,
        values:
          type === MULTI
            ? attributes.map((attribute) => ({
                source: attribute.sourceColumn,
                name: attributeName(attribute),
                type: typeOf(attribute),
              }))
            : [{ source: sourceColumn, name: sourceColumn, type }],
      };
    }),
  };
}

/** All columns that a file needs. */
export function sourcesOf(plan: LoadPlan): readonly string[] {
  const { timeColumn, measureNameColumn, dimensions, measures } = plan;
  const names = new Set([timeColumn]);
  for (const { source } of dimensions) names.add(source);
  for (const { values } of measures) for (const { source } of values) names.add(source);
  if (measureNameColumn !== undefined) names.add(measureNameColumn);
  return [...names];
}

function mappingError(mapping: LoadMapping, model: LoadModel): string | undefined {
  const { measureValueType: type, measureName, targetMeasureName, sourceColumn } = mapping;
  if (type === 'TIMESTAMP') return 'TIMESTAMP is an invalid measure value type.';
  if (type !== 'MULTI') {
    return sourceColumn === undefined
      ? 'A mapping to a single measure needs a SourceColumn.'
      : needsMeasureName(mapping, model);
  }
  const { length } = mapping.multiMeasureAttributeMappings ?? [];
  if (length === 0) return 'A mapping of type MULTI needs MultiMeasureAttributeMappings.';
  if (length > MEASURES_PER_RECORD_MAX) {
    return `A multi-measure record can have at most ${MEASURES_PER_RECORD_MAX} measure values.`;
  }
  const name = targetMeasureName ?? measureName;
  if (name !== undefined || model.measureNameColumn !== undefined) {
    return needsMeasureName(mapping, model);
  }
  return (
    'A multi-measure record needs a name: a MeasureNameColumn, a TargetMultiMeasureName, or the ' +
    'TargetMeasureName of its mapping.'
  );
}

/** With several mappings, the name in the row has to say which of them is meant. */
function needsMeasureName({ measureName }: LoadMapping, model: LoadModel): string | undefined {
  const isChosen =
    model.measureNameColumn !== undefined && (model.mixedMeasureMappings?.length ?? 0) > 1;
  if (!isChosen || measureName !== undefined) return undefined;
  return CHOICE_ERROR;
}

function measureError(
  { name, type, values }: PlannedMeasure,
  dimensions: ReadonlySet<string>,
): string | undefined {
  const error = name === undefined ? undefined : measureNameError(name);
  if (error !== undefined || type !== MULTI) return error;
  const names = values.map((value) => value.name);
  return (
    names.map((each) => attributeNameError(each)).find(Boolean) ??
    repeated(names, 'multi-measure attribute') ??
    repeated(names, 'dimension and multi-measure attribute', dimensions)
  );
}

/** Reports the first name that is among the earlier ones, or among `others`. */
function repeated(
  names: readonly string[],
  what: string,
  others?: ReadonlySet<string>,
): string | undefined {
  const seen = new Set<string>();
  const twice = names.find((name, at) => others?.has(name) || seen.add(name).size === at);
  return twice === undefined ? undefined : `The ${what} name '${twice}' occurs more than once.`;
}
