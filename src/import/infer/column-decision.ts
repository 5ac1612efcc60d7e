/** What an import does with a column and why, as the CLI and the console report it. */
import type { StoredType } from '../../base/types.ts';

/** The sources of a decision, from the highest authority to the lowest. */
export const AUTHORITIES = ['flag', 'table', 'file', 'path', 'guess'] as const;
export type Authority = (typeof AUTHORITIES)[number];

export type ColumnRole = 'time' | 'dimension' | 'measure' | 'measure_name' | 'ignored';

export interface ColumnDecision {
  /** The name in the file. */
  readonly column: string;
  readonly role: ColumnRole;
  /** The name and the type in the table. */
  readonly name: string;
  readonly type: StoredType;
  /** Only measures have a choice of type, and only dimensions and measures one of name. */
  readonly sources: {
    readonly role: Authority;
    readonly type?: Authority;
    readonly name?: Authority;
  };
  /** Why the column is ignored, and the flag that stores it. */
  readonly ignored?: { readonly reason: string; readonly flag?: string };
}

/** Cells that are neither stored nor rejected: a whole column, or those that hold a marker. */
export interface IgnoredCells {
  readonly column: string;
  readonly marker?: string;
  /** Undefined if the cells have not been counted. */
  readonly cells: number | undefined;
  readonly reason: string;
  /** The flag that changes this. */
  readonly flag?: string | undefined;
}

const PHRASES: Readonly<Record<Authority, string>> = {
  flag: 'from a flag',
  table: 'from the table',
  file: 'from the file',
  path: 'from the path',
  guess: 'guessed',
};

/** Returns a phrase such as `role guessed; type and name from the file`. */
export function describeSources({ sources }: ColumnDecision, flagPhrase = PHRASES.flag): string {
  const entries = Object.entries(sources);
  return [...new Set(entries.map(([, source]) => source))]
    .map((source) => {
      const aspects = entries.filter(([, each]) => each === source).map(([aspect]) => aspect);
      const list = aspects.join(', ').replace(/, (\w+)$/, ' and $1');
      return `${list} ${source === 'flag' ? flagPhrase : PHRASES[source]}`;
    })
    .join('; ');
}

/** Returns a phrase such as `3 cells with 'NA' in load: a missing-value marker`. */
export function describeIgnoredCells({ column, marker, cells, reason }: IgnoredCells): string {
  const count = `${cells?.toLocaleString('en-US') ?? 'any'} ${cells === 1 ? 'cell' : 'cells'}`;
  const what = marker === undefined ? count : `${count} with '${marker}'`;
  return `${what} in ${column || 'columns without a name'}: ${reason}`;
}

/** Quotes a flag's value for a shell, if necessary. */
export function flagValue(text: string): string {
  return /^[\w.,:/-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}
