/** Makes `fee` in one file and `Fee` in another the same column. */
import type { SourceRow } from '../rows.ts';

interface NamedRows {
  readonly columns: readonly string[];
  readonly rows: AsyncIterable<readonly SourceRow[]>;
}

/**
 * Gives columns the spelling of the expected columns that differ from them only in case. A file
 * that has both spellings keeps them as two columns.
 */
export function withSpellings<Read extends NamedRows>(
  read: Read,
  expected: readonly string[] = [],
): Read {
  const present = new Set(read.columns);
  const exact = new Set(expected);
  const absent = new Map(
    expected.filter((name) => !present.has(name)).map((name) => [name.toLowerCase(), name]),
  );
  const columns = read.columns.map((name) => {
    const spelling = exact.has(name) ? undefined : absent.get(name.toLowerCase());
    if (spelling !== undefined) absent.delete(name.toLowerCase());
    return spelling ?? name;
  });
  if (columns.every((name) => present.has(name))) return read;
  const rows = async function* () {
    for await (const batch of read.rows) {
      // Readers append the columns that they find in later rows.
      columns.push(...read.columns.slice(columns.length));
      yield batch;
    }
  };
  return { ...read, columns, rows: rows() };
}
