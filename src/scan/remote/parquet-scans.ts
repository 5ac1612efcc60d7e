/**
 * Rewrites a subplan (SQL that runs as part of a distributed query) so that DuckDB reads its
 * Parquet objects itself, which is several times faster than passing it their rows.
 * fragment-runner.ts does this just before it runs the subplan. The planner cannot, because only
 * the process that runs the subplan knows the local paths, and whether the files fit in its disk
 * cache together.
 */
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { type SqlTemplate, withRelations } from '../../base/text/sql-template.ts';
import { boundedRelation, type FileRead, type MagneticStore } from '../../magnetic/api.ts';
import {
  contentOf,
  type Fragment,
  type ObjectSplit,
  type Reading,
  rowsOf,
  type Scan,
  type Subtree,
} from '../../operators/api.ts';

export interface ParquetScans {
  readonly fragment: Subtree;
  /**
   * The files that DuckDB will read. The caller must pin them in the disk cache without awaiting
   * anything first, and fetch them before the fragment runs.
   */
  readonly pinned: readonly FileRead[];
  /** For EXPLAIN ANALYZE. DuckDB does not say how much it has read, so these are upper bounds. */
  readonly readings: readonly Reading[];
}

/** Returns the fragment unchanged if DuckDB cannot read its objects. They must have local paths. */
export function withParquetScans(
  fragment: Subtree,
  magnetic: Pick<MagneticStore, 'fits'>,
): ParquetScans {
  const unchanged = { fragment, pinned: [], readings: [] };
  if (fragment.kind !== 'subplan' || !('text' in fragment.program)) return unchanged;
  const scans = fragment.inputs.filter(readsAllSeries);
  const files = scans.flatMap(objectsOf).map(({ file }) => file);
  if (files.length === 0 || !magnetic.fits(files)) return unchanged;
  const relations = new Map<number, SqlTemplate>();
  const [pinned, readings]: [FileRead[], Reading[]] = [[], []];
  for (const scan of scans) {
    const splits = objectsOf(scan);
    const objects = splits.map(({ file, resident }) => ({ ...resident, file }));
    const rows = rowsOf(objects);
    const columns = scan.columns.map(({ source }) => contentOf(source));
    const read = { columns, where: splits[0]!.rows, expectsAll: scan.streamedRows === rows };
    const relation = boundedRelation(objects, read);
    relations.set(scan.scanId, [`(${relation.sql})`]);
    pinned.push(...relation.files);
    const bytes = sumOf(splits, ({ file }) => file.bytes);
    if (scan.meter !== undefined) readings.push({ meter: scan.meter, rows, bytes, ms: 0 });
  }
  const program = { text: withRelations(fragment.program.text, relations) };
  const inputs = fragment.inputs.map((input) =>
    readsAllSeries(input) ? { ...input, splits: [] } : input,
  );
  return { fragment: { ...fragment, program, inputs }, pinned, readings };
}

/**
 * Whether DuckDB should read the objects of this input. A scan stays with execute/streamed-scan.ts
 * if it is likely to end early, if it filters series, which that scan skips by the object's
 * summary, or if it has large strings, for which that scan needs less memory.
 */
function readsAllSeries(input: Fragment): input is Scan {
  if (input.kind !== 'scan' || input.streamedRows === undefined || input.isLimited) return false;
  const columns = objectsOf(input).flatMap(({ resident }) => resident.columns);
  const hasLargeTexts = columns.some(({ textBytes }) => textBytes !== undefined);
  return input.filter.seriesFilters.length === 0 && !hasLargeTexts;
}

function objectsOf({ splits }: Scan): readonly ObjectSplit[] {
  return splits.filter((split) => split.kind === 'object');
}
