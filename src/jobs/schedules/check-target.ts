/** Checks whether the result of a scheduled query fits its target, before the query is created. */
import type { MixedMapping, ScheduledTarget, TableEntry } from '../../catalog/api.ts';
import {
  CHOICE_ERROR,
  MAPPINGS_ERROR,
  mappingsOf,
  partitionKeyError,
} from '../measure-mappings.ts';

export interface SourceColumn {
  readonly name: string;
  /** The type in the API's words, such as `DOUBLE`; undefined when it is not scalar. */
  readonly type: string | undefined;
}

/** The column types that each measure type accepts. */
const FITTING: Readonly<Record<string, readonly string[]>> = {
  BIGINT: ['BIGINT', 'INTEGER'],
  DOUBLE: ['DOUBLE', 'BIGINT', 'INTEGER'],
  BOOLEAN: ['BOOLEAN'],
  VARCHAR: ['VARCHAR'],
  TIMESTAMP: ['TIMESTAMP'],
};

/** Returns a validation error message for the client, or undefined. */
export function targetError(
  target: ScheduledTarget,
  columns: readonly SourceColumn[],
  table: Pick<TableEntry, 'partitionKey'>,
): string | undefined {
  const { multiMeasureMappings, mixedMeasureMappings, measureNameColumn, timeColumn } = target;
  if ((multiMeasureMappings === undefined) === (mixedMeasureMappings === undefined)) {
    return MAPPINGS_ERROR;
  }
  const needed = [
    { column: timeColumn, type: 'TIMESTAMP' },
    ...target.dimensionMappings.map(({ name }) => ({ column: name, type: 'VARCHAR' })),
    ...(measureNameColumn === undefined ? [] : [{ column: measureNameColumn, type: 'VARCHAR' }]),
    ...mappingsOf(target).flatMap(columnsOf),
  ];
  const types = new Map(columns.map(({ name, type }) => [name, type]));
  for (const { column, type } of needed) {
    if (!types.has(column)) return `The query has no column ${column}.`;
    const own = types.get(column) ?? 'not scalar';
    if (!FITTING[type]?.includes(own)) return `The column ${column} is ${own}, not ${type}.`;
  }
  const dimensions = target.dimensionMappings.map(({ name }) => name);
  return (
    partitionKeyError(table, dimensions) ??
    mappingsOf(target)
      .map((mapping) => nameError(mapping, target))
      .find(Boolean)
  );
}

function columnsOf({ measureValueType: type, ...mapping }: MixedMapping) {
  if (type !== 'MULTI') return [{ column: mapping.sourceColumn ?? '', type }];
  const attributes = mapping.multiMeasureAttributeMappings ?? [];
  return attributes.map((each) => ({ column: each.sourceColumn, type: each.measureValueType }));
}

function nameError(mapping: MixedMapping, target: ScheduledTarget): string | undefined {
  if (target.measureNameColumn !== undefined) {
    const isFound = target.multiMeasureMappings !== undefined || mapping.measureName !== undefined;
    return isFound ? undefined : CHOICE_ERROR;
  }
  const name = mapping.targetMeasureName ?? mapping.measureName;
  if (mapping.measureValueType !== 'MULTI' || name !== undefined) return undefined;
  return (
    'A multi-measure record needs a name: a TargetMultiMeasureName, or the TargetMeasureName or ' +
    'MeasureName of its mapping.'
  );
}
