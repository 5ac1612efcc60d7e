/**
 * The outcome of a request's lines or samples: how many were stored, how many failed, and the
 * reasons for the first failures.
 */
import { WRITE_ERRORS_LISTED_MAX } from '../../base/limits/requests.ts';

export interface WriteError {
  /** The number of the line or sample, from 1. */
  readonly position: number;
  readonly reason: string;
}

/** The unit that a report counts. */
export type Noun = 'line' | 'sample' | 'data point';

/** A message, or a function that builds it only if the error is listed. */
type Reason = string | (() => string);

export class WriteReport {
  stored = 0;
  /** Lines or samples that do not follow the protocol. */
  malformed = 0;
  /** Lines or samples rejected by a rule of the table. */
  rejected = 0;
  /** Lines or samples that are left out without failing the request. */
  skipped = 0;
  /** The failures that ingest has not seen, and the reason for the first of them. */
  #early: { count: number; readonly reason: string } | undefined;
  readonly #errors: WriteError[] = [];

  /** `summary` is the reason without the user's data, for the log. */
  malform(position: number, reason: Reason, summary: string): void {
    this.#countEarly(summary);
    this.malformed++;
    this.#list(position, reason);
  }

  reject(position: number, reason: Reason, isLogged = false): void {
    if (!isLogged) this.#countEarly(reason);
    this.rejected++;
    this.#list(position, reason);
  }

  /** Returns the failures that are not in the rejection log yet. */
  takeUnlogged(): { readonly count: number; readonly reason: string } | undefined {
    const early = this.#early;
    this.#early = undefined;
    return early;
  }

  #countEarly(reason: Reason): void {
    this.#early ??= { count: 0, reason: typeof reason === 'string' ? reason : reason() };
    this.#early.count++;
  }

  get failed(): number {
    return this.malformed + this.rejected;
  }

  /** The first errors found, sorted by position. */
  get errors(): readonly WriteError[] {
    return this.#errors.toSorted((a, b) => a.position - b.position);
  }

  /** The errors as a single line, for the response. */
  text(noun: Noun): string {
    const { errors, failed, stored } = this;
    const listed = errors.map(({ position, reason }) => `${noun} ${position}: ${reason}`);
    const more = failed - listed.length;
    return (
      `partial write: ${failed} of ${failed + stored} ${noun}s not stored: ${listed.join('; ')}` +
      `${more > 0 ? `; and ${more} more` : ''}`
    );
  }

  #list(position: number, reason: Reason): void {
    if (this.#errors.length === WRITE_ERRORS_LISTED_MAX) return;
    this.#errors.push({ position, reason: typeof reason === 'string' ? reason : reason() });
  }
}
