/** The detected properties of an import file (open-source.ts). */

import type { FileFacts } from '../read/rows.ts';
import type { TimeFormat } from '../time/time-mapping.ts';
import type { CsvLayout } from './csv-layout.ts';
import type { FileKind } from './file-kind.ts';

/** Saved in the progress file, so that a resumed import parses the file the same way. */
export interface SourceFile {
  readonly path: string;
  /** The name of the table within a container file. */
  readonly inner?: string | undefined;
  readonly bytes: number;
  readonly modifiedMs: number;
  readonly kind: FileKind;
  readonly isCompressed: boolean;
  /** Undefined as long as only ASCII has been read. */
  readonly encoding?: string | undefined;
  readonly isEncodingGuessed?: boolean | undefined;
  readonly layout?: CsvLayout | undefined;
  /** The timestamp precision of line protocol. `times` lists the fields that hold timestamps. */
  readonly unit?: TimeFormat | undefined;
  readonly times?: readonly string[] | undefined;
  /** Whether the fields of a line protocol point may be spread over several lines. */
  readonly isScattered?: boolean;
  /** Constant columns that are added to every row of the file. */
  readonly fixed?: Readonly<Record<string, string | null>> | undefined;
  /** Those of the constant columns that come from `name=value` directories in the path. */
  readonly partitionColumns?: readonly string[] | undefined;
}

/** Returns the path of a file, followed by the entry name if it is inside an archive. */
export function locationOf({ path, inner }: Pick<SourceFile, 'path' | 'inner'>): string {
  return inner === undefined ? path : `${path}/${inner}`;
}

/** Records the columns that a first pass has found, so that later passes know them at once. */
export function withLaterColumns(file: SourceFile, { laterColumns = [] }: FileFacts): SourceFile {
  const { layout } = file;
  return layout && laterColumns.length > 0
    ? { ...file, layout: { ...layout, laterColumns } }
    : file;
}
