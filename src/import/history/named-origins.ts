/**
 * The way in which releases 0.5.0 and 0.6.0 identify a file. It is still used for the files that
 * they have imported, and wherever a server keeps no records of imports.
 *
 * The *origin* of such a file is its name with a count, such as `log.csv 1`. The server stores a row
 * only once for an origin, a line and its values. Since 0.6.0, each row has this in `ts:source`:
 *
 *   <origin>:<hashes of the first two rows>:<number of leading rows>:<hash of those rows>
 */
import { hash32 } from '../../base/bytes/hash.ts';
import { locationOf, type SourceFile } from '../detect/source-file.ts';
import type { Batch } from '../send/batch.ts';

export interface NamedSource {
  readonly origin: string;
  /** The first two parts, which stay the same while the file grows. */
  readonly file: string;
  readonly rows: number;
  readonly hash: string;
}

export interface FileHead {
  /** The hashes of the first two rows. A source has them with a comma in between. */
  readonly first: readonly string[];
  /** The hash of the first row, that of the first two, and so on. */
  readonly hashes: readonly string[];
}

/** The hash in a source covers no more rows than this. */
export const HEAD_ROWS_MAX = 1000;

/** Returns undefined for a source of another form. It also takes the `file` of a NamedSource. */
export function parseSource(source: string): NamedSource | undefined {
  const [, file, origin = '', rows = 0, hash = ''] =
    /^((.+ \d+):[\w,]*:)(?:(\d+):([\w.]*))?$/s.exec(source) ?? [];
  return file === undefined ? undefined : { origin, file, rows: Number(rows), hash };
}

export function fileOf(origin: string, { first }: FileHead): string {
  return `${origin}:${first}:`;
}

export function sourceOf(file: string, { hashes }: FileHead): string {
  return `${file}${hashes.length}:${hashes.at(-1) ?? ''}`;
}

/** Returns the origin with the lowest count that is not taken, and takes it. */
export function takeOrigin(file: SourceFile, taken: Set<string>): string {
  const name = locationOf(file).split(/[/\\]/).at(-1)!.replace(/\.gz$/, '');
  for (let count = 1; ; count++) {
    const origin = `${name} ${count}`;
    if (taken.has(origin)) continue;
    taken.add(origin);
    return origin;
  }
}

/** `batch` is the first one of the file. */
export function headOf(batch: Batch): FileHead {
  const ids = batch.columns.flatMap((each) => [...each.ids]).sort((a, b) => a - b);
  const rows = ids.slice(0, HEAD_ROWS_MAX).map((id) => batch.sourceOf(id).content);
  let [high, low] = [0, 1];
  const hashes = rows.map((row) => {
    [high, low] = [hash32(row, high), hash32(row, low)];
    return `${high.toString(36)}.${low.toString(36)}`;
  });
  return { first: rows.slice(0, 2).map((row) => hash32(row).toString(36)), hashes };
}
