/** Counts the lines of a file that are neither stored nor rejected, by reason. */
import type { IgnoredInput } from './rows.ts';

export type IgnoredReason = Pick<IgnoredInput, 'reason' | 'flag'>;

export class IgnoredLines {
  readonly #byReason = new Map<
    string,
    IgnoredReason & { line: number; lines: number; cells: number }
  >();

  get all(): readonly IgnoredInput[] {
    return [...this.#byReason.values()].sort((a, b) => a.line - b.line);
  }

  /** The flag of the first line stands for all lines with the same reason. */
  add(why: IgnoredReason, line: number, cells: readonly (string | null)[]): void {
    let entry = this.#byReason.get(why.reason);
    if (entry === undefined) {
      entry = { ...why, line, lines: 0, cells: 0 };
      this.#byReason.set(why.reason, entry);
    }
    entry.lines++;
    for (const cell of cells) if (cell) entry.cells++;
  }
}
