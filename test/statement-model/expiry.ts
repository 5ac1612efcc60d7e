/**
 * The bounds that the guides put on the deletion of expired rows. A row must be stored until it
 * has expired, along with its bin in every view. It may then be gone, and must be gone at the
 * deadline. Between these bounds, the model adopts what the server shows.
 */
import {
  binOf,
  DAY_MS,
  isLive,
  type Model,
  type Relation,
  type Row,
  retentionMs,
  timeOf,
  type View,
} from './model.ts';

/** If a view has more periods of final bins, gaps between them become final too. */
const FINAL_PERIODS_MAX = 64;

/** Marks the rows that the server is now free to discard. */
export function markExpired(model: Model, relation: Relation): void {
  const horizonMs = model.nowMs - retentionMs(relation);
  const views = model.viewsOf(relation).filter(isLive);
  const keptFromMs = Math.min(horizonMs, ...views.map((view) => binOf(horizonMs, view.widthMs)));
  const deleted = relation.kind === 'view' ? [] : relation.deleted;
  for (const row of [...relation.rows, ...deleted]) {
    if (timeOf(row) >= keptFromMs) continue;
    row.mayBeGone = true;
    relation.expiredTimes.add(timeOf(row));
  }
  for (const row of deleted) if (!model.isUndoable(row.deletedMs)) row.mayBeGone = true;
}

/** The rows whose deadline for deletion has passed. */
export function overdueRows(model: Model, relation: Relation): Row[] {
  const keptMs = retentionMs(relation);
  const viewsMs = Math.max(0, ...model.viewsOf(relation).map((view) => view.widthMs + DAY_MS));
  // Bins do not become final while an UNDELETE can change them.
  if (viewsMs > 0 && model.isUndoable(relation.expiredDeletedMs ?? 0)) return [];
  const graceMs = Math.max(keptMs / 8, 2 * DAY_MS) + viewsMs;
  // The open bins of a view can always be computed again.
  const rows = relation.rows.filter(
    (row) => relation.kind !== 'view' || relation.finalBins.has(timeOf(row)),
  );
  return rows.filter(
    (row) => Math.max(timeOf(row) + keptMs, relation.graceFromMs) + graceMs < model.nowMs,
  );
}

/** The starts of the bins of which expiry was free to delete source rows. */
export function expiredBins({ source, widthMs }: View): number[] {
  return [...new Set([...source.expiredTimes].map((timeMs) => binOf(timeMs, widthMs)))];
}

export function mayBeFinal(view: View, binMs: number): boolean {
  // The server does not show which bins of a dropped view are final.
  if (isLive(view) && binMs >= view.finalBeforeMs) return false;
  const bins = expiredBins(view);
  return bins.length > FINAL_PERIODS_MAX ? binMs >= Math.min(...bins) : bins.includes(binMs);
}

/** The end of the last bin that may be final. */
export function finalBeforeMsMax(view: View): number {
  return Math.max(0, ...expiredBins(view).map((binMs) => binMs + view.widthMs));
}
