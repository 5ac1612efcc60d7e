/** The states in which Tessera is measured, each with its peer and its target. */

/** The memory limit of both systems in the constrained state, as the operations guide recommends. */
export const CONSTRAINED_BYTES = 2 ** 30;

export interface StateDefinition {
  readonly title: string;
  readonly peer: 'ClickHouse' | 'DuckDB';
  /** Nine of ten queries must be within `most` times the peer's time, and all within `all`. */
  readonly target?: { readonly most: number; readonly all: number };
}

export type State = 'memory' | 'cold' | 'warm' | 'constrained' | 'mixed';

export const STATES: Readonly<Record<State, StateDefinition>> = {
  memory: { title: 'rows in the memory store', peer: 'ClickHouse', target: { most: 1, all: 2 } },
  cold: { title: 'first query after a restart', peer: 'DuckDB', target: { most: 1.3, all: 3 } },
  warm: { title: 'sealed rows, warm caches', peer: 'ClickHouse', target: { most: 1, all: 2 } },
  constrained: { title: 'data larger than memory', peer: 'DuckDB', target: { most: 1.3, all: 3 } },
  mixed: { title: 'old rows sealed, recent and late rows in memory', peer: 'ClickHouse' },
};

/** Parses a comma-separated list. `mixed` is not a default, because it loads the rows again. */
export function parseStates(list = 'memory,cold,warm,constrained'): readonly State[] {
  const names = list.split(',');
  const all = Object.keys(STATES) as State[];
  if (!names.every((name) => Object.hasOwn(STATES, name))) {
    throw new Error(`--states takes a comma-separated list of ${all.join(', ')}`);
  }
  return all.filter((state) => names.includes(state));
}
