/** Decodes the measurement and tags of a line, which all lines of one series share. */

import { NAME_LENGTH_MAX, NAME_LENGTH_MIN } from '../../base/limits/catalog.ts';
import { DIMENSIONS_PER_RECORD_MAX } from '../../base/limits/write.ts';
import { escapedName, NOT_IN_TABLE_NAME } from '../../base/rows/names.ts';
import { measureNameError, type TableEntry } from '../../catalog/api.ts';
import {
  type LineTokenizer,
  MEASUREMENT_DIMENSION,
  unescapeName,
  unescapeTag,
} from '../../codecs/line-protocol/api.ts';
import { dimensionsError, Series, SeriesForm, StringPacker } from '../../ingest/api.ts';

/** The usual reason is a backslash at the end of the value before, which escapes the comma. */
const BARE_EQUALS = 'invalid tag format: an equals sign in a tag value has no backslash before it';

const NAMES = new StringPacker();
const VALUES = new StringPacker();

/**
 * Decodes the series that has just been read, which is valid UTF-8. Returns the reason instead if
 * no line of it can be stored. `view` has the bytes of the tokenizer.
 */
export function decodeSeries(tokens: LineTokenizer, view: DataView): Series | string {
  const { from } = tokens;
  NAMES.clear();
  VALUES.clear();
  tokens.measurement(from);
  NAMES.add(view, from, tokens.until);
  let isComplete = tokens.until > from;
  let hasBareEquals = false;
  while (tokens.tag()) {
    const { equals, until } = tokens;
    NAMES.add(view, tokens.from, equals);
    VALUES.add(view, Math.min(equals + 1, until), until);
    isComplete &&= tokens.from < equals && equals + 1 < until;
    hasBareEquals ||= tokens.hasBareEquals;
  }
  // Escapes are ASCII, so they can be removed from packed strings.
  const series = new Series(SeriesForm.of(NAMES.packed()), unescapeTag(VALUES.packed()));
  const { key, apiError, names } = series.form;
  const isValid =
    isComplete && !hasBareEquals && !apiError && names.length <= DIMENSIONS_PER_RECORD_MAX;
  return isValid && !key.includes('\\') ? series : unusualSeries(series, hasBareEquals);
}

/** Handles a series with unusual names, without tags, or with an error. */
function unusualSeries(series: Series, hasBareEquals: boolean): Series | string {
  const measurement = unescapeName(series.form.measureName);
  const names = series.form.names.map((name) => escapedName(unescapeTag(name)));
  const values = series.dimensions().map(({ value }) => value);
  const error =
    seriesError(measurement, names, values) ?? (hasBareEquals ? BARE_EQUALS : undefined);
  if (error !== undefined) return error;
  return names.length === 0
    ? Series.of(measurement, [MEASUREMENT_DIMENSION], [measurement])
    : Series.of(measurement, names, values);
}

/**
 * Returns the table name for a measurement. Rows keep the original as their measure name. Up to
 * release 0.4.0, table names had only ASCII characters, and at least three. Such a table keeps its
 * measurements, and those in ASCII still get one unless there is a table with their own name.
 */
export function tableOf(
  measurement: string,
  find: (table: string) => TableEntry | undefined = () => undefined,
): string {
  const own = measurement.replace(NOT_IN_TABLE_NAME, '_').slice(0, NAME_LENGTH_MAX);
  const narrow = own.replace(/\P{ASCII}/gu, '_').padEnd(NAME_LENGTH_MIN, '_');
  if (own === narrow) return own;
  const measures = find(narrow)?.schema.measures;
  if (measures?.has(measurement)) return narrow;
  if (find(own) !== undefined) return own;
  return narrow.startsWith(own) || measures?.size === 0 ? narrow : own;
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
  return measureNameError(measurement, 'store') ?? dimensionsError(names, 'store');
}
