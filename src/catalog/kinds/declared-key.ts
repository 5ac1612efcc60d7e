/** Fits the series of a record to the key that its table declares. */

import { MEASUREMENT_DIMENSION } from '../../codecs/line-protocol/api.ts';
import type { TableSchema } from '../tables/table-schema.ts';
import { DEFAULT_MEASURE_NAME } from './table-kind.ts';
import type { KeyType } from './table-traits.ts';

interface GivenSeries {
  readonly form: { readonly measureName: string; readonly names: readonly string[] };
  dimensions(): readonly { readonly name: string; readonly value: string }[];
}

interface FittedSeries {
  readonly measureName: string;
  readonly names: readonly string[];
  readonly values: readonly string[];
}

/**
 * Returns the series under which a record is stored, undefined if that is the given one, or the
 * reason why the record cannot be stored. `mayRename` is for multi-measure records whose measure
 * name the protocol demands, so that it does not tell them apart.
 */
export function fitToKey(
  given: GivenSeries,
  schema: TableSchema,
  { isMulti, mayRename }: { readonly isMulti: boolean; readonly mayRename: boolean },
): FittedSeries | string | undefined {
  const { kind, measures } = schema;
  if (kind.storesRecordsAsGiven) return undefined;
  if (!kind.hasTime && !isMulti) return 'A lookup table takes only multi-measure records.';
  const isDropped = isUnwantedPlaceholder(given.form.names, schema);
  const names = isDropped ? [] : given.form.names;
  const error = kind.hasPrimaryKey ? keyError(names, schema) : undefined;
  if (error !== undefined) return error;
  const isUnnamed = kind.hasPrimaryKey && measures.size === 1 && measures.has(DEFAULT_MEASURE_NAME);
  const measureName =
    kind.fixedMeasureName ??
    (isUnnamed && isMulti && mayRename ? DEFAULT_MEASURE_NAME : given.form.measureName);
  let isChanged = isDropped || measureName !== given.form.measureName;
  if (!isChanged && !kind.hasTypedDimensions) return undefined;
  const values: string[] = [];
  for (const { name, value } of isDropped ? [] : given.dimensions()) {
    const type = kind.dimensionType(schema.dimensionId(name));
    const text = type === 'varchar' ? value : CANONICAL[type](value);
    if (text === undefined) return `The value of '${name}' must be a ${type}.`;
    isChanged ||= text !== value;
    values.push(text);
  }
  return isChanged ? { measureName, names, values } : undefined;
}

/**
 * Line protocol gives a row without tags a placeholder dimension. A declared kind drops it.
 */
function isUnwantedPlaceholder(names: readonly string[], schema: TableSchema): boolean {
  if (names.length !== 1 || names[0] !== MEASUREMENT_DIMENSION) return false;
  const { hasPrimaryKey, hasTime, keepsEqualRows } = schema.kind;
  const isDeclared =
    hasPrimaryKey || !hasTime || (keepsEqualRows && schema.declaredColumns !== undefined);
  return isDeclared && schema.dimensionId(MEASUREMENT_DIMENSION) === undefined;
}

function keyError(names: readonly string[], schema: TableSchema): string | undefined {
  const ids = names.map((name) => schema.dimensionId(name));
  const other = names[ids.indexOf(undefined)];
  if (other !== undefined) return `The dimension '${other}' is not part of the primary key.`;
  const missing = schema.dimensions.find((_, id) => !ids.includes(id));
  return missing && `'${missing}' is part of the primary key, and cannot be NULL.`;
}

const TIMESTAMP = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?Z?)?$/;

/** Each function returns the text that a CAST to varchar gives, or undefined for another type. */
const CANONICAL: Readonly<Record<KeyType, (text: string) => string | undefined>> = {
  bigint(text) {
    if (!/^[+-]?\d{1,30}$/.test(text)) return undefined;
    const value = BigInt(text);
    return BigInt.asIntN(64, value) === value ? String(value) : undefined;
  },
  boolean: (text) => (/^(true|false)$/i.test(text) ? text.toLowerCase() : undefined),
  timestamp(text) {
    const [, date = '', clock = '00:00:00', fraction = ''] = TIMESTAMP.exec(text) ?? [];
    const iso = `${date}T${clock}.000Z`;
    const isValid = date >= '1678' && date < '2262' && new Date(iso).toJSON() === iso;
    return isValid ? `${date} ${clock}.${fraction.padEnd(9, '0')}` : undefined;
  },
};
