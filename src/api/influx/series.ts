/** The decoded measurement and tags of a line, which all lines of one series share. */

import { NAME_LENGTH_MAX, NAME_LENGTH_MIN } from '../../base/limits/catalog.ts';
import { DIMENSIONS_PER_RECORD_MAX } from '../../base/limits/write.ts';
import { dimensionNameError, measureNameError } from '../../catalog/api.ts';
import { DimensionSet } from '../../ingest/api.ts';
import { COMMA, EQUALS, findUnescaped, SPACE, unescapeName, unescapeTag } from './syntax.ts';

/**
 * The dimension given to lines without tags, because a record needs one. Its value is the
 * measurement. InfluxDB uses this name in its own results, and reserves names with a leading
 * underscore.
 */
export const MEASUREMENT_DIMENSION = '_measurement';

/** The usual reason is a backslash at the end of the value before, which escapes the comma. */
const BARE_EQUALS = 'invalid tag format: an equals sign in a tag value has no backslash before it';

export interface Series {
  readonly measurement: string;
  /** The table of the measurement, if each measurement has its own. */
  readonly table: string;
  readonly dimensions: DimensionSet;
  /** The reason why no line of this series can be stored, if there is one. */
  readonly error: string | undefined;
}

/** Decodes `bytes[from, end)`, which is valid UTF-8 without the space that follows. */
export function decodeSeries(bytes: Buffer, from: number, end: number): Series {
  const nameEnd = findUnescaped(bytes, { from, end }, COMMA, SPACE);
  const measurement = unescapeName(bytes.toString('utf8', from, nameEnd));
  const names: string[] = [];
  const values: string[] = [];
  let hasBareEquals = false;
  for (let at = nameEnd; at < end; ) {
    const tagEnd = findUnescaped(bytes, { from: at + 1, end }, COMMA, SPACE);
    const equals = findUnescaped(bytes, { from: at + 1, end: tagEnd }, EQUALS, EQUALS);
    const value = { from: Math.min(equals + 1, tagEnd), end: tagEnd };
    names.push(unescapeTag(bytes.toString('utf8', at + 1, equals)));
    values.push(unescapeTag(bytes.toString('utf8', value.from, tagEnd)));
    hasBareEquals ||= findUnescaped(bytes, value, EQUALS, EQUALS) < tagEnd;
    at = tagEnd;
  }
  const error =
    seriesError(measurement, names, values) ?? (hasBareEquals ? BARE_EQUALS : undefined);
  if (names.length === 0) {
    names.push(MEASUREMENT_DIMENSION);
    values.push(measurement);
  }
  const table = tableOf(measurement);
  return { measurement, table, dimensions: new DimensionSet(names, values), error };
}

/**
 * Returns the table name for a measurement. Every character other than letters, digits, `.` and `-`
 * becomes `_`, and short names are padded with `_`. Rows keep the original as their measure name.
 */
export function tableOf(measurement: string): string {
  return measurement
    .replace(/[^a-zA-Z0-9_.-]/gu, '_')
    .padEnd(NAME_LENGTH_MIN, '_')
    .slice(0, NAME_LENGTH_MAX);
}

function seriesError(
  measurement: string,
  names: readonly string[],
  values: readonly string[],
): string | undefined {
  if (measurement === '') return 'missing measurement';
  if (names.includes('')) return 'missing tag key';
  if (values.includes('')) return 'missing tag value';
  if (new Set(names).size < names.length) return 'duplicate tags';
  if (names.length > DIMENSIONS_PER_RECORD_MAX) {
    return `more than ${DIMENSIONS_PER_RECORD_MAX} tags`;
  }
  const name = names.find((each) => dimensionNameError(each) !== undefined);
  return measureNameError(measurement) ?? (name === undefined ? name : dimensionNameError(name));
}
