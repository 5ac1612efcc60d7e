/**
 * The field constraints that AWS's service framework checks, with its wording. All violations in a
 * request are collected and reported in one ValidationException.
 *
 *     2 validation errors detected: Value null at 'databaseName' failed to satisfy constraint:
 *     Member must not be null; Value '' at 'records.1.member.measureName' failed to …
 *
 * Timestream's own rules are checked later, elsewhere, and stop at the first violation.
 */
import { validation } from '../../base/errors.ts';

/** Long values are truncated in messages; the client has them in its request. */
const VALUE_CHARS_MAX = 256;
/** Maximum number of violations reported. Without it, a response could reach megabytes. */
const CLAUSES_MAX = 100;

/** The minimum and maximum allowed values. */
export interface Bounds {
  readonly min: number;
  readonly max: number;
}

export class Constraints {
  readonly #clauses: string[] = [];
  #count = 0;

  notNull(path: string): void {
    this.violated(path, null, 'Member must not be null');
  }

  /** Checks the length of a string in UTF-16 code units, as the framework does. */
  length(path: string, value: string, bounds: Bounds): void {
    this.#size(path, value, value.length, bounds);
  }

  /** Checks the length of a list. Timestream prints the whole list, but no client parses that. */
  listLength(path: string, length: number, bounds: Bounds): void {
    this.#size(path, `[${length} members]`, length, bounds);
  }

  oneOf(path: string, value: string, allowed: readonly string[]): void {
    if (allowed.includes(value)) return;
    this.violated(path, value, `Member must satisfy enum value set: [${allowed.join(', ')}]`);
  }

  violated(path: string, value: string | null, rule: string): void {
    this.#count++;
    if (this.#clauses.length === CLAUSES_MAX) return;
    const quoted = value === null ? 'null' : `'${value.slice(0, VALUE_CHARS_MAX)}'`;
    this.#clauses.push(`Value ${quoted} at '${path}' failed to satisfy constraint: ${rule}`);
  }

  /** Throws if anything was violated. */
  check(): void {
    if (this.#count === 0) return;
    const errors = this.#count === 1 ? 'error' : 'errors';
    throw validation(`${this.#count} validation ${errors} detected: ${this.#clauses.join('; ')}`);
  }

  #size(path: string, value: string, length: number, { min, max }: Bounds): void {
    const rule = 'Member must have length';
    if (length < min) this.violated(path, value, `${rule} greater than or equal to ${min}`);
    if (length > max) this.violated(path, value, `${rule} less than or equal to ${max}`);
  }
}
