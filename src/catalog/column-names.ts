/**
 * Validates the names of dimensions, measures and attributes against the naming constraints in
 * Timestream's developer guide. Each function returns an error message, or undefined. Comparisons
 * are case-sensitive: `Time` is not the reserved `time`.
 *
 * Reserved words are rejected only as whole names, so `uptime` is valid.
 */
import { DIMENSION_NAME_BYTES_MAX, MEASURE_NAME_BYTES_MAX } from '../base/limits/write.ts';

const RESERVED: ReadonlySet<string> = new Set(['measure_value', 'ts_non_existent_col', 'time']);
const RESERVED_PREFIXES = ['ts_', 'measure_value', 'measure_name'] as const;

/** Characters that are hard to quote in a column name. */
// biome-ignore lint/suspicious/noControlCharactersInRegex: the expression rejects these characters
const UNQUOTABLE = /["\u0000-\u001f\u2028\u2029]/;

export function dimensionNameError(name: string): string | undefined {
  if (UNQUOTABLE.test(name)) {
    return (
      `The dimension name '${name}' is invalid. ` +
      'A name must not contain double quotes, control characters or line separators.'
    );
  }
  return nameError('dimension', name, DIMENSION_NAME_BYTES_MAX);
}

export function measureNameError(name: string): string | undefined {
  return nameError('measure', name, MEASURE_NAME_BYTES_MAX);
}

/** Checks the name of a value of a multi-measure record, which becomes a column. */
export function attributeNameError(name: string): string | undefined {
  return nameError('multi-measure attribute', name, MEASURE_NAME_BYTES_MAX);
}

function nameError(what: string, name: string, bytesMax: number): string | undefined {
  const broken = brokenRule(name, bytesMax);
  return broken === undefined ? undefined : `The ${what} name '${name}' is invalid. ${broken}`;
}

function brokenRule(name: string, bytesMax: number): string | undefined {
  if (name === '') return 'A name must not be empty.';
  if (name.length * 3 > bytesMax && utf8Length(name) > bytesMax) {
    return `A name must have at most ${bytesMax} bytes.`;
  }
  if (name.includes(':')) return 'A name must not contain a colon.';
  if (RESERVED.has(name)) return 'The name is reserved.';
  const prefix = RESERVED_PREFIXES.find((reserved) => name.startsWith(reserved));
  return prefix && `A name must not start with '${prefix}'.`;
}

/** The string's size in UTF-8. A lone surrogate counts as the replacement character. */
export function utf8Length(text: string): number {
  return Buffer.byteLength(text, 'utf8');
}
