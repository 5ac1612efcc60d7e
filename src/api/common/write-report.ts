/**
 * What became of one request's lines or samples: how many were stored, how many were not, and the
 * reasons for the first of those.
 */
import { WRITE_ERRORS_LISTED_MAX } from '../../base/limits/requests.ts';

export interface WriteError {
  /** The number of the line or sample, from 1. */
  readonly place: number;
  readonly reason: string;
}

/** A reason as text, or a function that makes the text only if the fault is listed. */
type Reason = string | (() => string);

export class WriteReport {
  stored = 0;
  /** Lines or samples that do not follow the protocol. */
  malformed = 0;
  /** Lines or samples that a rule of the table refuses. */
  rejected = 0;
  /** Lines or samples that are left out without telling the client, as they have no use here. */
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

  /** The faults that were found first, in the order of their places. */
  get faults(): readonly WriteError[] {
    return this.#faults.toSorted((a, b) => a.place - b.place);
  }

  /** The faults as one line of text, for the answer. */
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
