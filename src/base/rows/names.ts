/**
 * The store's own rules for names. The Timestream API has narrower ones
 * (catalog/tables/column-names.ts). Comparisons are case-sensitive: `Time` is not the reserved
 * `time`.
 */

import { NAME_LENGTH_MAX } from '../limits/catalog.ts';

/** The hidden dimension that separates rows with the same key (ingest/row-conflicts.ts). */
export const SLOT_DIMENSION = 'ts:slot';

/** The columns that the store defines itself. Further ones will begin with `ts:`. */
const RESERVED =
  /^(time|measure_name|measure_value(::.*)?|ts:.*|ts_(load|replaced_by|converted|non_finite|dropped_.*))$/s;

export function isReservedName(name: string): boolean {
  return RESERVED.test(name);
}

/**
 * Returns the column name for a name in a client's data. A reserved name gets a leading colon. So
 * does one that has only colons before a reserved name, which makes the mapping reversible.
 */
export function escapedName(name: string): string {
  return isReservedName(name.replace(/^:+/, '')) ? `:${name}` : name;
}

/** Matches the characters that the name of a database or table cannot have. */
export const NOT_IN_TABLE_NAME = /[^\p{L}\p{M}\p{N}_.-]/gu;

/** Returns why a database or table cannot have the name, or undefined if it can. */
export function tableNameError(what: 'database' | 'table', name: string): string | undefined {
  const quoted = JSON.stringify(name);
  if (name.length < 1 || name.length > NAME_LENGTH_MAX) {
    const range = `from 1 to ${NAME_LENGTH_MAX} characters`;
    return `The ${what} name must have ${range}, but ${quoted} has ${name.length}.`;
  }
  // These two cannot be segments of a URL or of a path.
  if (name === '.' || name === '..') return `The ${what} name ${quoted} is reserved.`;
  if (name.search(NOT_IN_TABLE_NAME) < 0) return undefined;
  return (
    `The ${what} name ${quoted} contains characters that are not allowed: ` +
    'use letters, digits and _ . -'
  );
}
