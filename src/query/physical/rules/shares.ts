/** Divides the splits of a scan among the fragments of an exchange. Pure. */

import { sumOf } from '../../../base/arithmetic.ts';
import { OBJECT_ROW_GROUP_ROWS } from '../../../magnetic/api.ts';
import {
  cachedBytes,
  cachedCells,
  type DecodableObject,
  extentsOf,
  type Fragment,
  rowsOf,
  type Split,
  scanOf,
  type Thresholds,
} from '../../../operators/api.ts';
import { byPreference, type ObjectCache, type Sharing } from '../../../scan/api.ts';
/** Divides any number of objects among a bounded number of fragments. */
export function scannedShares<Source>(
  objects: readonly Source[],
  { scanningFragmentsMax }: Thresholds,
): readonly (readonly Source[])[] {
  const count = Math.min(objects.length, scanningFragmentsMax);
  return Array.from({ length: count }, (_, part) =>
    objects.filter((_, at) => Math.floor((at * count) / objects.length) === part),
  );
}

/** Divides sources among threads, with similar numbers of rows. Each share keeps their order. */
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
    smallest.rows += 1 + rows;
  }
  return shares.map(({ own }) => sources.filter((source) => own.has(source)));
}

export function isWorthSharing(
  objects: readonly DecodableObject[],
  deps: {
    readonly sharing: Sharing;
    /** Whether only a few rows of each object are requested. */
    readonly isSelective: boolean;
    /** The local object cache. Other processes probably have the same budget. */
    readonly objectCache: Pick<ObjectCache, 'bytesMax' | 'areRequestedOften'>;
  },
): boolean {
  const { sharing, isSelective, objectCache } = deps;
  const cells = sumOf(objects, ({ resident }) => cachedCells(resident));
  if (cells <= sharing.cellsMax || sharing.readers().length === 0) return false;
  if (objects.some(({ resident }) => cachedBytes(resident) > objectCache.bytesMax)) return false;
  // SQL reads only the few requested rows, whereas other processes would decode whole objects.
  return !isSelective || objectCache.areRequestedOften(objects);
}

/**
 * Returns the objects of each fragment. They all prefer the same process and, if there are several,
 * total at most `cellsMax` cells. Returns an empty list if no process can read objects.
 */
export function shareObjects<O extends DecodableObject>(
  objects: readonly O[],
  { readers, cellsMax }: Pick<Sharing, 'readers' | 'cellsMax'>,
): readonly (readonly O[])[] {
  const names = readers();
  const open = new Map<string, { readonly objects: O[]; cells: number }>();
  const shares: O[][] = [];
  for (const object of objects) {
    const [name] = byPreference(object.file.key, names);
    if (name === undefined) return [];
    const cells = cachedCells(object.resident);
    let share = open.get(name);
    if (share === undefined || share.cells + cells > cellsMax) {
      share = { objects: [], cells: 0 };
      open.set(name, share);
      shares.push(share.objects);
    }
    share.objects.push(object);
    share.cells += cells;
  }
  return shares;
}

/** Returns the preferred processes of the fragments that have objects. */
export function readersOf(
  fragments: readonly Fragment[],
  names: readonly string[],
): ReadonlySet<string | undefined> {
  const firsts = fragments
    .map(scanOf)
    .map(({ splits: [first] }) => (first?.kind === 'object' ? first : undefined));
  return new Set(firsts.map((first) => first && byPreference(first.file.key, names)[0]));
}
