/**
 * Validates the names of dimensions, measures and attributes, by the constraints in Timestream's
 * developer guide or by the store's own. Each function returns an error message, or undefined.
 * Comparisons are case-sensitive: `Time` is not the reserved `time`.
 *
 * Reserved words are rejected only as whole names, so `uptime` is valid.
 */
import {
  COLUMN_NAME_BYTES_MAX,
  DIMENSION_NAME_BYTES_MAX,
  MEASURE_NAME_BYTES_MAX,
} from '../../base/limits/write.ts';
import { isReservedName } from '../../base/rows/names.ts';

const RESERVED: ReadonlySet<string> = new Set(['measure_value', 'ts_non_existent_col', 'time']);
const RESERVED_PREFIXES = ['ts_', 'measure_value', 'measure_name'] as const;

/** Characters that are hard to quote in a column name. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: the expression rejects these characters
const UNQUOTABLE = /["\u0000-\u001f\u2028\u2029]/;

/** The Timestream API has the rules of Timestream. SQL and other protocols have the store's. */
export type Rules = 'timestream' | 'store';

export function dimensionNameError(name: string, rules: Rules = 'timestream'): string | undefined {
  const broken = UNQUOTABLE.test(name)
    ? 'A name must not contain double quotes, control characters or line separators.'
    : rules === 'store'
      ? storeRule(name)
      : timestreamRule(name, DIMENSION_NAME_BYTES_MAX);
  return nameError('dimension', name, broken);
}

/** A measure name is a value, so the store reserves none. */
export function measureNameError(name: string, rules: Rules = 'timestream'): string | undefined {
  const check = rules === 'store' ? lengthRule : timestreamRule;
  return nameError('measure', name, check(name, MEASURE_NAME_BYTES_MAX));
}

/** Checks the name of a value of a multi-measure record, which becomes a column. */
export function attributeNameError(name: string, rules: Rules = 'timestream'): string | undefined {
  const broken = rules === 'store' ? storeRule(name) : timestreamRule(name, MEASURE_NAME_BYTES_MAX);
  return nameError('multi-measure attribute', name, broken);
}

function nameError(what: string, name: string, broken: string | undefined): string | undefined {
  return broken && `The ${what} name '${name}' is invalid. ${broken}`;
}

/** This and the next two functions return the rule that the name breaks. */
function lengthRule(name: string, bytesMax: number): string | undefined {
  if (name === '') return 'A name must not be empty.';
  const isLong = name.length * 3 > bytesMax && utf8Length(name) > bytesMax;
  return isLong ? `A name must have at most ${bytesMax} bytes.` : undefined;
}

function storeRule(name: string): string | undefined {
  return isReservedName(name) ? 'The name is reserved.' : lengthRule(name, COLUMN_NAME_BYTES_MAX);
}

function timestreamRule(name: string, bytesMax: number): string | undefined {
  const broken = lengthRule(name, bytesMax);
  if (broken !== undefined) return broken;
  if (name.includes(':')) return 'A name must not contain a colon.';
  if (RESERVED.has(name)) return 'The name is reserved.';
  const prefix = RESERVED_PREFIXES.find((reserved) => name.startsWith(reserved));
  return prefix && `A name must not start with '${prefix}'.`;
}

/** The string's size in UTF-8. A lone surrogate counts as the replacement character. */
export function utf8Length(text: string): number {
  return Buffer.byteLength(text, 'utf8');
}
