/** The refusal of files that share rows with earlier imports, but do not continue them. */
import { hash32 } from '../../base/bytes/hash.ts';
import { FileError } from '../read/file-store.ts';

export interface Overlap {
  /** The input, and a line of it that the earlier import has too. */
  readonly location: string;
  readonly line: number;
  /** The id that the table has for the earlier file. */
  readonly file: string;
  /** The path from which the earlier file was imported, if it is known. */
  readonly name: string | undefined;
}

const LISTED_MAX = 5;
const ID_PATTERN = /^[A-Z\d]+$/;

/** Returns the id by which users name an imported file. */
export function importIdOf(file: string): string {
  if (ID_PATTERN.test(file)) return file;
  const halves = [0, 1].map((seed) => hash32(file, seed).toString(36).padStart(7, '0').slice(-6));
  return halves.join('').toUpperCase();
}

export class OverlappingFiles extends FileError {
  override readonly name = 'OverlappingFiles';
  /** Sentences about the files. */
  readonly why: string;
  /** The ids of the earlier imports; empty if they cannot be replaced. */
  readonly replaceable: readonly string[];

  /**
   * `replaced` has the ids that the user has already passed to `--replace-import`. It is undefined
   * if the table cannot replace imports.
   */
  constructor(overlaps: readonly Overlap[], replaced: readonly string[] | undefined) {
    const lines = overlaps.slice(0, LISTED_MAX).map(describe);
    if (overlaps.length > LISTED_MAX)
      lines.push(`There are ${overlaps.length - LISTED_MAX} more such cases.`);
    const why = `${lines.join('\n')}\nNothing was written.`;
    const ids = replaced
      ? [...new Set([...replaced, ...overlaps.map(({ file }) => importIdOf(file))])]
      : [];
    const replace = `--replace-import ${ids} if this is a corrected version, whose rows take the place of the earlier ones, or `;
    super(
      `${why} Use ${replaced ? replace : ''}--as-new if it has other events that only look the same.`,
    );
    this.why = why;
    this.replaceable = ids;
  }
}

function describe({ location, line, file, name }: Overlap): string {
  const earlier = `the earlier import ${importIdOf(file)}${name === undefined ? '' : ` of ${name}`}`;
  return `${location} shares rows with ${earlier}, such as line ${line}, but does not continue it.`;
}
