/**
 * Tracks the runs of INSERT and CREATE TABLE … AS, whose rows reach the WAL in many batches
 * (docs/decisions/0052-snapshots-hide-uncommitted-rows.md):
 *
 *     opened ─► rows are written ─► committed
 *        └────► aborted ─► rows are deleted ─► closed
 *
 * Every row has the id of its run in the hidden column `ts_load`. Until the run is committed, no
 * snapshot has such a row. Until it is committed or closed, no other write may change the row.
 */
import type { LogIndex, TableId } from '../../base/brand.ts';
import { CHANGES_REMEMBERED_MAX, INSERT_SEALED_RANGES_MAX } from '../../base/limits/write.ts';
import { overlaps, unionOf } from '../../base/numbers/intervals.ts';
import type { MsRange } from '../../base/time/ms-ranges.ts';

/** A run that is neither committed nor closed. */
export interface OpenInsert {
  /** It differs for each attempt of a statement, so a rollback never deletes rows of another. */
  readonly id: string;
  readonly table: TableId;
  /** The process that runs it. */
  readonly member: string;
  /** The idempotency key, which all attempts share. Absent if the client gave no token. */
  readonly key?: string;
  /** Present if the statement has created the table. */
  readonly createsTable?: true;
  /** Present for ON CONFLICT DO UPDATE, whose rollback restores the rows that it has replaced. */
  readonly isUpsert?: true;
  /** The measure names that its rows add to the table. */
  readonly newMeasures?: readonly string[];
  /**
   * Ranges that contain the times of all its rows in objects, and of those that they have replaced.
   * Absent if version 0.5.0 has opened it, in which case they may have any time.
   */
  readonly sealed?: readonly MsRange[];
  /** For an upsert that computes rows from stored ones, the position of the snapshot that it reads. */
  readonly readAt?: LogIndex;
  /** The runs whose rows it has met, and which must end before it can. */
  readonly waitsFor?: readonly string[];
  /** Present once it can no longer write rows or be committed. */
  readonly isAborted?: true;
  /** Present if it was aborted because of another statement. */
  readonly abortedFor?: 'deadlock' | 'outdated-read';
}

export interface CommittedInsert {
  readonly id: string;
  readonly key: string;
  readonly rows: number;
  readonly atMs: number;
}

export interface Inserts {
  readonly open: readonly OpenInsert[];
  /** The latest runs that had a key, used to deduplicate retries. */
  readonly committed: readonly CommittedInsert[];
  /** The upsert that has ended last in each table. Another one may have read rows before that. */
  readonly upserts?: readonly (readonly [table: TableId, id: string])[];
}

export const NO_INSERTS: Inserts = { open: [], committed: [] };

/** Opens a run, or replaces the entry with its id. */
export function withOpenInsert(inserts: Inserts, insert: OpenInsert): Inserts {
  return { ...inserts, open: [...inserts.open.filter(({ id }) => id !== insert.id), insert] };
}

/** Ends a run, after a commit or a rollback. */
export function withEndedInsert(
  inserts: Inserts,
  id: string,
  done: CommittedInsert | undefined,
): Inserts {
  const { open, committed, upserts } = inserts;
  const ended = openInsert(inserts, id);
  return {
    ...inserts,
    ...(ended?.isUpsert && { upserts: [...new Map(upserts).set(ended.table, ended.id)] }),
    open: open.filter((insert) => insert.id !== id),
    committed: done ? [...committed, done].slice(-CHANGES_REMEMBERED_MAX) : committed,
  };
}

/** Notes that hot rows of these times have been sealed, which may be those of any run of the table. */
export function withSealedRows(
  inserts: Inserts,
  table: TableId,
  times: readonly MsRange[],
): Inserts {
  const open = inserts.open.map((insert) =>
    insert.table === table && insert.sealed
      ? { ...insert, sealed: unionOf([...insert.sealed, ...times], INSERT_SEALED_RANGES_MAX) }
      : insert,
  );
  return { ...inserts, open };
}

/** Whether objects may have rows of the run at these times, or at any. */
export function mayHaveSealed({ sealed }: OpenInsert, times?: MsRange): boolean {
  return sealed === undefined || (times ? overlaps(sealed, times) : sealed.length > 0);
}

export function withoutInsertsInto(inserts: Inserts, table: TableId): Inserts {
  const open = inserts.open.filter((insert) => insert.table !== table);
  const upserts = inserts.upserts?.filter(([each]) => each !== table);
  return { ...inserts, open, ...(upserts && { upserts }) };
}

export function lastUpsertOf({ upserts }: Inserts, table: TableId): string | undefined {
  return upserts?.find(([each]) => each === table)?.[1];
}

export function insertsInto({ open }: Inserts, table: TableId): readonly OpenInsert[] {
  return open.filter((insert) => insert.table === table);
}

export function openInsert({ open }: Inserts, id: string): OpenInsert | undefined {
  return open.find((insert) => insert.id === id);
}

/** Whether the run may still write rows and be committed. */
export function isRunning(inserts: Inserts, id: string): boolean {
  const insert = openInsert(inserts, id);
  return insert !== undefined && !insert.isAborted;
}
