/** The detected properties of an import file (open-source.ts). */
import type { CsvLayout } from '../csv-layout.ts';
import type { FileKind } from '../file-kind.ts';
import type { TimeFormat } from '../mapping.ts';

/** Saved in the progress file, so that a resumed import parses the file the same way. */
export interface SourceFile {
  readonly path: string;
  /** The name of the table within a packed file. */
  readonly inner?: string | undefined;
  readonly bytes: number;
  readonly modifiedMs: number;
  readonly kind: FileKind;
  readonly isCompressed: boolean;
  /** Undefined as long as only ASCII has been read. */
  readonly encoding?: string | undefined;
  readonly isEncodingGuessed?: boolean | undefined;
  readonly layout?: CsvLayout | undefined;
  /** The unit of timestamps in line protocol. `times` has the fields that are times, too. */
  readonly unit?: TimeFormat | undefined;
  readonly times?: readonly string[] | undefined;
  /** Whether points of line protocol can have fields on several lines. */
  readonly isScattered?: boolean;
  /** Columns that have the same value in all rows, and are not in the file. */
  readonly fixed?: Readonly<Record<string, string | null>> | undefined;
}

/** The path of a file, with its name in an archive. */
export function locationOf({ path, inner }: Pick<SourceFile, 'path' | 'inner'>): string {
  return inner === undefined ? path : `${path}/${inner}`;
}
