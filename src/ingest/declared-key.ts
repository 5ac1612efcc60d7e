/**
 * Fits the series of records to the key that their table declares (catalog/kinds/table-traits.ts).
 */

import { DEFAULT_MEASURE_NAME, type KeyType, keyTypeOf, type TableSchema } from '../catalog/api.ts';
import { MEASUREMENT_DIMENSION } from '../codecs/line-protocol/api.ts';
import { Series } from './batch/series.ts';

/**
 * Returns the series under which a record is stored, or the reason why it cannot be. `mayRename` is
 * for records whose measure name the protocol demands, so that it does not tell them apart.
 */
export function keyedSeries(
  given: Series,
  schema: TableSchema,
  mayRename: boolean,
): Series | string {
  const { traits } = schema;
  if (traits === undefined) return given;
  const series = withoutPlaceholder(given, schema);
  if (!(traits.hasKey || traits.isLookup || traits.keyTypes)) return series;
  const { names, measureName } = series.form;
  const error = traits.hasKey ? keyError(names, schema) : undefined;
  if (error !== undefined) return error;
  const values: string[] = [];
  let isChanged = false;
  for (const { name, value } of series.dimensions()) {
    const type = keyTypeOf(traits, schema.dimensionId(name) ?? -1);
    const text = type === undefined ? value : CANONICAL[type](value);
    if (text === undefined) return `The value of '${name}' must be a ${type}.`;
    isChanged ||= text !== value;
    values.push(text);
  }
  const { measures } = schema;
  const isUnnamed = traits.hasKey && measures.size === 1 && measures.has(DEFAULT_MEASURE_NAME);
  const stored = traits.isLookup || (isUnnamed && mayRename) ? DEFAULT_MEASURE_NAME : measureName;
  return isChanged || stored !== measureName ? Series.of(stored, names, values) : series;
}

/**
 * A line without tags has a dimension all the same, which a declared kind of table does without.
 */
function withoutPlaceholder(series: Series, schema: TableSchema): Series {
  const { names, measureName } = series.form;
  if (names.length !== 1 || names[0] !== MEASUREMENT_DIMENSION) return series;
  const { hasKey, isLookup, isAppendOnly } = schema.traits ?? {};
  const isDeclared = hasKey || isLookup || (isAppendOnly && schema.declaredColumns !== undefined);
  const isUnused = schema.dimensionId(MEASUREMENT_DIMENSION) === undefined;
  return isDeclared && isUnused ? Series.of(measureName, [], []) : series;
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
