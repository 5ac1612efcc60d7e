/**
 * The mark that keeps an earlier release from opening data which it would misread
 * (server/storage/compatibility.ts). Every release refuses to start on a record or a snapshot that
 * it does not know. The mark is therefore a new kind of record, and a new version for the snapshots
 * that later replace that record:
 *
 *     RECORDS_FORMAT   release   record in the log              version of all later snapshots
 *     11               0.6.0     any `transaction`              13
 *     12               0.7.0     `format-marked`, version 12    14
 *
 * Release 0.6.0 knows nothing of marks, but has to start on data that is marked for it. Its mark is
 * an empty transaction, which changes nothing for it and which 0.5.0 refuses. Formats up to 10 have
 * no mark, and rely on the versions of single records (record-versions.ts).
 */
import type { CatalogState } from '../catalog-state.ts';

/** The first format that has a mark. */
export const TRANSACTION_FORMAT = 11;
/** The version of a marked state's snapshot is this much above its format. */
const SNAPSHOT_VERSION_OFFSET = 2;

/** Whether the metadata has to be marked before anything of this format is written. */
export function lacksMark({ markedFormat }: CatalogState, format: number): boolean {
  return format >= TRANSACTION_FORMAT && format > markedFormat;
}

export function withMark(state: CatalogState, format: number): CatalogState {
  return format > state.markedFormat ? { ...state, markedFormat: format } : state;
}

export function snapshotVersionOf(markedFormat: number): number {
  return markedFormat + SNAPSHOT_VERSION_OFFSET;
}

/** Returns the marked format of a state that has been read from a snapshot of this version. */
export function markOfSnapshot(version: number): number {
  const format = version - SNAPSHOT_VERSION_OFFSET;
  return format >= TRANSACTION_FORMAT ? format : 0;
}
