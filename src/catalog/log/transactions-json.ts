/** The stored form of open INSERTs, table locks and staged changes, in records and in snapshots. */
import { type Lazy, LazyArray } from '../../base/text/lazy-json.ts';
import type { CatalogState } from '../catalog-state.ts';
import type { TileDifference } from '../operations.ts';
import { type Inserts, NO_INSERTS, type OpenInsert } from '../transactions/inserts.ts';
import type { StagedChanges } from '../transactions/staged-changes.ts';
import type { TableLock } from '../transactions/table-locks.ts';

export interface InsertJson extends OpenInsert {
  /** Present if the entry is a table lock, which is stored as an INSERT without rows. */
  readonly isPause?: true;
}

export interface InsertsJson extends Inserts {
  readonly open: readonly InsertJson[];
}

export function lockToJson({ id, table, member }: TableLock): InsertJson {
  return { id, table, member, sealed: [], isPause: true };
}

/** Earlier releases abort an abandoned lock before they end it. It holds until its end. */
export function lockFromJson({ id, table, member }: InsertJson): TableLock {
  return { id, table, member };
}

type Transactions = Pick<CatalogState, 'inserts' | 'locks'>;

/** Returns undefined if there is nothing to store. */
export function insertsToJson({ inserts, locks }: Transactions): InsertsJson | undefined {
  const { committed, upserts = [] } = inserts;
  const open = [...inserts.open, ...locks.map(lockToJson)];
  return open.length + committed.length + upserts.length > 0 ? { ...inserts, open } : undefined;
}

export function insertsFromJson(json: InsertsJson = NO_INSERTS): Transactions {
  return {
    inserts: { ...json, open: json.open.filter(({ isPause }) => !isPause) },
    locks: json.open.filter(({ isPause }) => isPause).map(lockFromJson),
  };
}

export interface StagedJson extends Omit<StagedChanges, 'tiles'> {
  readonly tiles: readonly TileDifference[];
}

export function stagedToJson({ tiles, ...header }: StagedChanges): Lazy<StagedJson> {
  return { ...header, tiles: new LazyArray(tiles.values()) };
}

export function stagedFromJson({ tiles, ...header }: StagedJson): StagedChanges {
  return { ...header, tiles: new Map(tiles.map((difference) => [difference.tile, difference])) };
}
