/** The rules that map a row's columns to measures, shared by batch loads and scheduled queries. */
import type { LoadMapping, TableEntry } from '../catalog/api.ts';

interface MeasureMappings<Mapping extends LoadMapping> {
  readonly measureNameColumn?: string;
  readonly multiMeasureMappings?: {
    readonly targetMultiMeasureName?: string;
    readonly multiMeasureAttributeMappings: NonNullable<Mapping['multiMeasureAttributeMappings']>;
  };
  readonly mixedMeasureMappings?: readonly Mapping[];
}

export const MAPPINGS_ERROR =
  'Exactly one of MultiMeasureMappings and MixedMeasureMappings is needed.';
export const CHOICE_ERROR = 'Each mapping needs a MeasureName where there is a MeasureNameColumn.';

/** Returns the mappings. Multi-measure mappings are one mixed mapping with all of their attributes. */
export function mappingsOf<Mapping extends LoadMapping>(
  model: MeasureMappings<Mapping>,
): readonly Mapping[] {
  const { multiMeasureMappings: multi, mixedMeasureMappings: mixed = [] } = model;
  if (multi === undefined) return mixed;
  const { targetMultiMeasureName: name, multiMeasureAttributeMappings } = multi;
  // The row's measure name takes precedence over the fixed one.
  const isNamed = name !== undefined && model.measureNameColumn === undefined;
  const mapping: LoadMapping = {
    measureValueType: 'MULTI',
    multiMeasureAttributeMappings,
    ...(isNamed && { targetMeasureName: name }),
  };
  return [mapping as Mapping];
}

/** Returns the name of a value in a multi-measure record. */
export function attributeName(attribute: {
  readonly sourceColumn: string;
  readonly targetMultiMeasureAttributeName?: string;
}): string {
  return attribute.targetMultiMeasureAttributeName ?? attribute.sourceColumn;
}

/** Returns an error message if the table's required partition key is not mapped. */
export function partitionKeyError(
  { partitionKey: key }: Pick<TableEntry, 'partitionKey'>,
  dimensions: readonly string[],
): string | undefined {
  const isMissing =
    key.kind === 'dimension' && key.enforcement === 'REQUIRED' && !dimensions.includes(key.name);
  return isMissing ? `The table needs the dimension ${key.name}, which is not mapped.` : undefined;
}
