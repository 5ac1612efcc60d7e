/**
 * Decides whether the results of concurrent clients are explained by one order of their operations,
 * in which each takes effect at some moment between its start and its response. The search is that
 * of Wing and Gong, with states that it has seen remembered.
 */

export interface Row {
  readonly id: number;
  readonly v: number;
  readonly count: number;
  /** The mutations in progress that had begun before the row was added. */
  readonly missedBy?: readonly number[];
}

export interface State {
  readonly rows: readonly Row[];
  /** The mutations that have taken their snapshot, but have not committed. */
  readonly begun: readonly number[];
}

/** Returns the state after an operation, or undefined if it cannot have had its result in this. */
export type Effect = (state: State) => State | undefined;

interface Operation {
  readonly name: string;
  readonly effect: Effect;
  readonly start: number;
  /** Infinite if the client has not learnt the outcome. It may then take effect later, or never. */
  readonly end: number;
  /** Whether it may be ordered before others of its kind that had ended when it began. */
  readonly mayLag?: boolean;
}

const STATES_MAX = 500_000;

export class History {
  readonly #operations: Operation[] = [];
  #moments = 0;

  /** Returns a number that orders the start of an operation among all other events. */
  now(): number {
    return ++this.#moments;
  }

  done(start: number, name: string, effect: Effect, mayLag = false): void {
    this.#operations.push({ name, effect, start, end: this.now(), mayLag });
  }

  inDoubt(start: number, name: string, effect: Effect): void {
    this.#operations.push({ name, effect, start, end: Infinity });
  }

  get isExplained(): boolean {
    const all = this.#operations;
    const seen = new Set<string>();
    const search = (left: readonly number[], state: State): boolean => {
      const firstEnd = Math.min(...left.map((at) => all[at]!.end));
      if (firstEnd === Infinity) return true;
      const key = `${left};${state.rows.map((row) => JSON.stringify(row)).sort()}`;
      if (seen.has(key)) return false;
      if (seen.add(key).size > STATES_MAX) throw new Error(`too many orders of\n${this}`);
      const firstStrictEnd = Math.min(
        ...left.map((at) => (all[at]!.mayLag ? Infinity : all[at]!.end)),
      );
      return left.some((at) => {
        const { start, effect, mayLag } = all[at]!;
        const after = start < (mayLag ? firstStrictEnd : firstEnd) ? effect(state) : undefined;
        return after !== undefined && search(left.toSpliced(left.indexOf(at), 1), after);
      });
    };
    return search([...all.keys()], { rows: [], begun: [] });
  }

  toString(): string {
    const byStart = this.#operations.toSorted((a, b) => a.start - b.start);
    return byStart.map(({ start, end, name }) => `  ${start} to ${end}: ${name}`).join('\n');
  }
}

/** Describes the rows as a query that groups by `id` and `v` sees them. */
export function textOf(rows: readonly Row[]): string {
  const counts = new Map<string, number>();
  for (const { id, v, count } of rows)
    counts.set(`${id} ${v}`, (counts.get(`${id} ${v}`) ?? 0) + count);
  return [...counts]
    .map(([row, count]) => (count === 1 ? row : `${row} ×${count}`))
    .sort()
    .join(', ');
}
