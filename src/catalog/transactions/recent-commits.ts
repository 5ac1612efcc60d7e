/**
 * Remembers what has been committed to each table lately, by its position in the metadata log.
 * A reader that began at some position can then tell which statements had not committed there,
 * although the catalog's state has only those that are still open.
 *
 * Nothing of this is stored, because no reader outlives its process.
 */
import type { LogIndex, TableId } from '../../base/brand.ts';
import { ENDED_INSERTS_REMEMBERED_MAX } from '../../base/limits/write.ts';
import type { CatalogState } from '../catalog-state.ts';
import type { SingleOperation } from '../operations.ts';
import { type OpenInsert, openInsert } from './inserts.ts';

/** What has happened to a table since a position in the metadata log. */
export interface CommitsSince {
  /** The statements that have ended, each as it was just before. */
  readonly ended: readonly OpenInsert[];
  /** Whether objects were written after one of them had ended, which its entry does not show. */
  readonly hasLaterObjects: boolean;
  /** Whether a mutation has changed stored rows. */
  readonly isMutated: boolean;
}

/** Positions are those of the latest records of each kind, or -1. */
interface TableCommits {
  readonly ended: { readonly index: number; readonly insert: OpenInsert }[];
  forgottenAt: number;
  sealedAt: number;
  mutatedAt: number;
}

const NOTHING: CommitsSince = { ended: [], hasLaterObjects: false, isMutated: false };

export class RecentCommits {
  readonly #start: LogIndex;
  readonly #tables = new Map<TableId, TableCommits>();
  /** For each remembered statement its table, the oldest first. */
  readonly #order: TableCommits[] = [];
  readonly #endedMax: number;

  /** `start` is the position of the first record that will be added. */
  constructor(start: LogIndex, endedMax = ENDED_INSERTS_REMEMBERED_MAX) {
    this.#start = start;
    this.#endedMax = endedMax;
  }

  /** `before` is the state to which the operation was applied. */
  add(before: CatalogState, operation: SingleOperation, index: LogIndex): void {
    if (operation.kind === 'table-deleted') this.#tables.delete(operation.id);
    else if (operation.kind === 'tile-sealed') {
      if (operation.read && operation.changed) this.#of(operation.read.table).sealedAt = index;
    } else if (operation.kind === 'mutation-committed') {
      const { read, tiles } = operation;
      if (read && tiles.length > 0) this.#of(read.table).mutatedAt = index;
    } else if (operation.kind === 'transaction-ended') {
      const insert = openInsert(before.inserts, operation.id);
      if (insert !== undefined) this.#addEnded(insert, index);
    }
  }

  /** Returns undefined if the position is too old. */
  since(table: TableId, position: LogIndex): CommitsSince | undefined {
    const commits = this.#tables.get(table);
    if (position < this.#start) return undefined;
    if (commits === undefined) return NOTHING;
    const { ended: all, forgottenAt, sealedAt, mutatedAt } = commits;
    if (forgottenAt >= position) return undefined;
    const ended = all.slice(all.findLastIndex(({ index }) => index < position) + 1);
    return {
      ended: ended.map(({ insert }) => insert),
      hasLaterObjects: (ended[0]?.index ?? Infinity) < Math.max(sealedAt, mutatedAt),
      isMutated: mutatedAt >= position,
    };
  }

  #addEnded(insert: OpenInsert, index: LogIndex): void {
    const commits = this.#of(insert.table);
    commits.ended.push({ index, insert });
    if (this.#order.push(commits) <= this.#endedMax) return;
    const oldest = this.#order.shift()!;
    oldest.forgottenAt = oldest.ended.shift()!.index;
  }

  #of(table: TableId): TableCommits {
    let commits = this.#tables.get(table);
    if (commits === undefined) {
      commits = { ended: [], forgottenAt: -1, sealedAt: -1, mutatedAt: -1 };
      this.#tables.set(table, commits);
    }
    return commits;
  }
}
