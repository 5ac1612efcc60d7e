/** Makes `fee` in one file and `Fee` in another the same column. */
import type { SourceRow } from './rows.ts';

interface NamedRows {
  readonly columns: readonly string[];
  readonly rows: AsyncIterable<readonly SourceRow[]>;
}

/**
 * Gives columns the spelling of the expected columns that differ from them only in case. A file
 * that has both spellings keeps them as two columns.
 */
export function respelled(columns: readonly string[], expected: readonly string[]): string[] {
  const present = new Set(columns);
  const exact = new Set(expected);
  const absent = new Map(
    expected.filter((name) => !present.has(name)).map((name) => [name.toLowerCase(), name]),
  );
  return columns.map((name) => {
    const spelling = exact.has(name) ? undefined : absent.get(name.toLowerCase());
    if (spelling !== undefined) absent.delete(name.toLowerCase());
    return spelling ?? name;
  });
}

/** Applies respelled() to the columns of a file that is being read. */
export function withSpellings<Read extends NamedRows>(
  read: Read,
  expected: readonly string[] = [],
): Read {
  const columns = respelled(read.columns, expected);
  if (columns.every((name, at) => name === read.columns[at])) return read;
  const rows = async function* () {
    for await (const batch of read.rows) {
      // Readers append the columns that they find in later rows.
      columns.push(...read.columns.slice(columns.length));
      yield batch;
    }
  };
  return { ...read, columns, rows: rows() };
}
