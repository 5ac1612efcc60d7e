/**
 * Collects the errors for a task's error report: each reason with the affected lines of each file.
 * The size is bounded; further failures are only counted.
 */
import { BATCH_LOAD_REPORT_CHARS_MAX } from '../../base/limits/batch-load.ts';
import { type LoadError, mergeLineRanges } from '../../catalog/api.ts';

const RANGE_CHARS = 20;
const NOT_ALL = 'There are more errors than the report has room for.';

export class LoadErrors {
  #charsLeft: number;
  #isFull = false;
  readonly #new = new Map<
    string,
    { readonly error: LoadError; readonly lines: [number, number][] }
  >();

  constructor(earlier: readonly LoadError[]) {
    const chars = earlier.reduce((sum, { reason, lines }) => {
      return sum + reason.length + lines.length * RANGE_CHARS;
    }, 0);
    this.#charsLeft = BATCH_LOAD_REPORT_CHARS_MAX - chars;
    this.#isFull = earlier.some(({ reason }) => reason === NOT_ALL);
  }

  /** Adds a reason for lines of a file, or for the whole task. */
  add(reason: string, file?: string, lines?: readonly [number, number]): void {
    const key = `${reason}\n${file ?? ''}`;
    let found = this.#new.get(key);
    const last = found?.lines.at(-1);
    if (last !== undefined && lines !== undefined && lines[0] === last[1] + 1) {
      last[1] = lines[1];
      return;
    }
    if (this.#charsLeft <= 0) {
      if (!this.#isFull) this.#new.set('', { error: { reason: NOT_ALL, lines: [] }, lines: [] });
      this.#isFull = true;
      return;
    }
    if (found === undefined) {
      found = { error: { reason, lines: [], ...(file !== undefined && { file }) }, lines: [] };
      this.#new.set(key, found);
      this.#charsLeft -= reason.length;
    }
    if (lines !== undefined) found.lines.push([...lines]);
    this.#charsLeft -= RANGE_CHARS;
  }

  /** Returns the errors added since the last call. */
  take(): readonly LoadError[] {
    const taken = [...this.#new.values()].map(({ error, lines }) => {
      return { ...error, lines: mergeLineRanges(lines) };
    });
    this.#new.clear();
    return taken;
  }
}
