/**
 * What a cell has recorded about the move of an account. It takes precedence over the cells file.
 *
 *     old cell   leaving ─► paused ─► fenced ───────────────► left ─► removed
 *     new cell   receiving ─────────────────► installing ───────────► serving
 *
 * The step to `left` commits the move. Before it, a higher epoch begins another attempt, or
 * abandons the move: the old cell is `serving` again, and the new one has been `left`.
 *
 * Both cells remember the epoch of the last *switch*, which is a committed move or a revival. A
 * cell that was restored from an earlier backup has a lower one than the other
 * (cells/other-cells.ts).
 */
import type { TableId } from '../../base/brand.ts';
import { ServiceError } from '../../base/errors.ts';
import type { AccountKey, TableEntry } from '../tables/entries.ts';

export type Phase =
  'serving' | 'leaving' | 'paused' | 'fenced' | 'left' | 'removed' | 'receiving' | 'installing';

export interface Placement {
  readonly phase: Phase;
  /** The other cell of the move. */
  readonly cell: string;
  /** Ascends with every attempt, so that the steps of an earlier one are refused. */
  readonly epoch: number;
  /** The epoch of the last switch to or from this cell, or 0. Release 0.6.0 does not record it. */
  readonly switched?: number | undefined;
  /** When the account was last switched to this cell. */
  readonly arrivedMs?: number | undefined;
  /** Present for a copy that a revival has set aside. It may have rows that no other cell has. */
  readonly hasDiverged?: true | undefined;
  /** The tables of a copy whose removal has begun. */
  readonly removing?: readonly TableId[] | undefined;
  /** Present once their files are gone, and only the logs remain to be truncated. */
  readonly awaitsErasure?: true | undefined;
  /** When a pause ends by itself, or when a copy that has been left is removed. */
  readonly untilMs?: number | undefined;
  /** The ids that this cell has reserved for the tables of the other one. */
  readonly tables?: readonly (readonly [theirs: TableId, ours: TableId])[] | undefined;
  /** The part of the account's definition that has been received so far. */
  readonly text?: string | undefined;
}

interface Placed {
  readonly placements: ReadonlyMap<AccountKey, Placement>;
}

/** Whether the account may be read and changed here. */
export function isOpenPhase(phase: Phase = 'serving'): boolean {
  return phase === 'serving' || phase === 'leaving' || phase === 'paused';
}

/** Whether the cell has the valid copy, as far as it knows itself. */
export function isHolding(phase: Phase | undefined): boolean {
  return isOpenPhase(phase) || phase === 'fenced';
}

/** Returns the epoch of the last switch that the placement proves. */
export function lastSwitchOf(placement: Placement | undefined): number {
  return placement?.switched ?? (placement?.phase === 'serving' ? placement.epoch : 0);
}

/**
 * Returns the switch that the cell which serves the account must know of, before this cell's old
 * copy may be removed. That of an abandoned move has nothing that the other cell lacks.
 */
export function switchNeededToRemove({ switched, epoch, tables }: Placement): number {
  return tables === undefined ? (switched ?? epoch) : 0;
}

export function isArriving(phase: Phase | undefined): boolean {
  return phase === 'receiving' || phase === 'installing';
}

export function isFenced({ placements }: Placed, account: AccountKey): boolean {
  return !isOpenPhase(placements.get(account)?.phase);
}

/** Whether background work must leave the table as it is, because it is incomplete or outdated. */
export function isDormant({ placements }: Placed, table: TableEntry): boolean {
  const phase = placements.get(table.account)?.phase;
  return table.isStaged === true || phase === 'installing' || phase === 'left';
}

/** Their objects arrive before any tile has them, so they must not count as orphans. */
export function arrivingTables({ placements }: Placed): readonly TableId[] {
  return [...placements.values()].flatMap(({ phase, tables = [] }) =>
    isArriving(phase) ? tables.map(([, ours]) => ours) : [],
  );
}

export function accountIsMoving(): ServiceError {
  const message = 'The account is moving or has moved to another cell. Retry the request.';
  return new ServiceError('ThrottlingException', message);
}
