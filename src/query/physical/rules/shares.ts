/**
 * Divides the inputs of a scan (its *splits*) into *shares*, so that threads of this process can
 * read them in parallel. The planner makes one fragment, a copy of the operator, for each share.
 */

import { OBJECT_ROW_GROUP_ROWS } from '../../../magnetic/api.ts';
import { extentsOf, rowsOf, type Split, type Thresholds } from '../../../operators/api.ts';

/**
 * Divides objects into runs of similar length, without regard to their sizes. Each object is a
 * share of its own, unless that would make more than `scanningFragmentsMax`.
 */
export function scannedShares<Source>(
  objects: readonly Source[],
  { scanningFragmentsMax }: Thresholds,
): readonly (readonly Source[])[] {
  const count = Math.min(objects.length, scanningFragmentsMax);
  return Array.from({ length: count }, (_, part) =>
    objects.filter((_, at) => Math.floor((at * count) / objects.length) === part),
  );
}

/**
 * Divides splits into at most `threads` shares with similar numbers of rows, by giving the largest
 * remaining split to the smallest share. If there are too few objects for that to come out even,
 * each is first cut into pieces of whole row groups. Each share keeps the order of the splits.
 */
export function balancedShares<Source extends Split>(
  whole: readonly Source[],
  threads: number,
  { wholeObjectsMin }: Thresholds,
): readonly (readonly Source[])[] {
  const isCut = whole.filter(({ kind }) => kind === 'object').length < wholeObjectsMin * threads;
  const sized = whole.flatMap((source) => {
    const rows = rowsOf(extentsOf([source]));
    const of = Math.min(threads, Math.ceil(rows / OBJECT_ROW_GROUP_ROWS));
    if (!isCut || source.kind !== 'object' || of < 2) return { source, rows };
    return Array.from({ length: of }, (_, nth) => ({
      source: { ...source, piece: { nth, of } },
      rows: rows / of,
    }));
  });
  const sources = sized.map(({ source }) => source);
  const count = Math.min(sources.length, threads);
  const shares = Array.from({ length: count }, () => ({ rows: 0, own: new Set<Source>() }));
  for (const { source, rows } of sized.sort((a, b) => b.rows - a.rows)) {
    const smallest = shares.reduce((best, share) => (share.rows < best.rows ? share : best));
    smallest.own.add(source);
    // Adding 1 spreads splits without rows too, so that no share stays empty.
    smallest.rows += 1 + rows;
  }
  return shares.map(({ own }) => sources.filter((source) => own.has(source)));
}
