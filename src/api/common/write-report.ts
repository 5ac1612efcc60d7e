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
  /** Lines or samples that are silently skipped, because they have no use here. */
  skipped = 0;
  readonly #errors: WriteError[] = [];

  malform(position: number, reason: Reason): void {
    this.malformed++;
    this.#list(position, reason);
  }

  reject(position: number, reason: Reason): void {
    this.rejected++;
    this.#list(position, reason);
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
