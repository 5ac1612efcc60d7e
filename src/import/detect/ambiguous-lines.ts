/** The refusal of a CSV file whose lines can be read in several ways, with those readings. */
import { flagValue } from '../infer/column-decision.ts';
import { FileError } from '../read/file-store.ts';

/** What a user can state about the lines of a file. Both ends of a range belong to it. */
export interface LineHints {
  readonly headerLines?: readonly [number, number] | undefined;
  /** All these lines belong to one table. Without an end, they go on to the end of the file. */
  readonly rowLines?: readonly [number, number?] | undefined;
  /** The names of the columns, in place of those in the header, or for a file without one. */
  readonly columns?: readonly string[] | undefined;
  /** Whether a row may lack its last values. */
  readonly hasShortRows?: boolean | undefined;
}

export interface LineReading {
  /** A phrase such as `if it is a row`. */
  readonly when: string;
  readonly hints: LineHints;
}

export class AmbiguousLines extends FileError {
  override readonly name = 'AmbiguousLines';
  /** A sentence about the lines. */
  readonly why: string;
  readonly readings: readonly LineReading[];

  constructor(why: string, readings: readonly LineReading[], location?: string) {
    const flags = readings.map(({ when, hints }) => `${lineFlags(hints)} ${when}`);
    const advice = flags.length > 0 ? ` Use ${flags.join(', or ')}.` : '';
    super(`${location === undefined ? '' : `${location}: `}${why}${advice}`);
    this.why = why;
    this.readings = readings;
  }

  /** Returns the same error with the name of its file. */
  in(location: string): AmbiguousLines {
    return new AmbiguousLines(this.why, this.readings, location);
  }
}

function lineFlags({ headerLines, rowLines, columns, hasShortRows }: LineHints): string {
  const [first, last] = headerLines ?? [];
  const flags = [
    first && `--header-line ${first}${last === first ? '' : `-${last}`}`,
    rowLines && `--row-lines ${rowLines.join('-')}`,
    columns && `--columns ${flagValue(columns.join(','))}`,
    hasShortRows && '--short-rows',
  ];
  return flags.filter(Boolean).join(' ');
}
