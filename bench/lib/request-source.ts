/** Generates write requests for one table in time order, without duplicate records. */
import { INTERVAL_MS, type PreparedRequest, type Target, writeRequest } from './signed-requests.ts';

export class RequestSource {
  written = 0;
  readonly #target: Target;
  /** The records begin half a day ago, so that all are within the table's memory retention. */
  readonly #startMs = Math.floor(Date.now() / INTERVAL_MS) * INTERVAL_MS - 12 * 3_600_000;

  readonly #database: string;

  constructor(target: Target, database = 'bench') {
    this.#target = target;
    this.#database = database;
  }

  next(count: number): PreparedRequest[] {
    const options = { startMs: this.#startMs, database: this.#database };
    return Array.from({ length: count }, () =>
      writeRequest(this.#target, { ...options, index: this.written++ }),
    );
  }
}
