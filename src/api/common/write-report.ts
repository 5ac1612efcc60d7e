/**
 * The outcome of a request's lines or samples: how many were stored, how many failed, and the
 * reasons for the first failures.
 */
import { WRITE_ERRORS_LISTED_MAX } from '../../base/limits/requests.ts';

export interface WriteError {
  /** The number of the line or sample, from 1. */
  readonly place: number;
  readonly reason: string;
}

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
  readonly #faults: WriteError[] = [];

  malform(place: number, reason: Reason): void {
    this.malformed++;
    this.#list(place, reason);
  }

  reject(place: number, reason: Reason): void {
    this.rejected++;
    this.#list(place, reason);
  }

  get failed(): number {
    return this.malformed + this.rejected;
  }

  /** The first errors found, sorted by position. */
  get faults(): readonly WriteError[] {
    return this.#faults.toSorted((a, b) => a.place - b.place);
  }

  /** The errors as a single line, for the response. */
  text(noun: 'line' | 'sample'): string {
    const { faults, failed, stored } = this;
    const listed = faults.map(({ place, reason }) => `${noun} ${place}: ${reason}`);
    const more = failed - listed.length;
    return (
      `partial write: ${failed} of ${failed + stored} ${noun}s not stored: ${listed.join('; ')}` +
      `${more > 0 ? `; and ${more} more` : ''}`
    );
  }

  #list(place: number, reason: Reason): void {
    if (this.#faults.length === WRITE_ERRORS_LISTED_MAX) return;
    this.#faults.push({ place, reason: typeof reason === 'string' ? reason : reason() });
  }
}
