/**
 * Aggregates the requested rows of an object straight from its file.
 *
 *     select   the summary narrows the rows to ranges, and a deletion list cuts holes into them
 *     read     the columns of one row group at a time (row-group-reader.ts)
 *     compute  filters, groups and aggregates, by vector (kernel/row-group-run.ts)
 */
import { sumOf } from '../../base/arithmetic.ts';
import { zstdDecoder } from '../../codecs/parquet/api.ts';
import type { Engine } from '../../engine/api.ts';
import type { SummaryCache } from '../../magnetic/api.ts';
import { extractOf } from '../decode-object.ts';
import { rangesIn, withoutDeletedRows } from '../deletion-list.ts';
import type { ObjectSource } from '../fragment/fragment.ts';
import type { ReadContext } from '../fragment/open-tiles.ts';
import type { PartialGroups } from '../kernel/groups/partial-groups.ts';
import { requestedSeriesFilters } from '../kernel/groups/summed-groups.ts';
import { RowGroupRun } from '../kernel/row-group-run.ts';
import type { SharedDerivedTexts } from '../kernel/rows/text-functions.ts';
import { narrowed } from '../kernel/rows/time-ranges.ts';
import type { ScanKernel } from '../kernel/scan-kernel.ts';
import { RowGroupReader } from './row-group-reader.ts';

export interface ObjectScanDeps {
  readonly engine: Engine | undefined;
  readonly summaries: SummaryCache;
  readonly derived: SharedDerivedTexts;
  readonly reading: ReadContext;
}

/** Yields at least one block of groups. The caller keeps the object's file readable. */
export async function* scanObject(
  kernel: ScanKernel,
  source: ObjectSource,
  deps: ObjectScanDeps,
): AsyncGenerator<PartialGroups, void> {
  const { resident: object, rows: request, place } = source;
  const { ranges, seriesFilters } = await selectRows(kernel, source, deps);
  const time = narrowed(kernel.time, { from: request.fromTime, until: request.untilTime });
  const groups = await deps.summaries.rowGroups((object.base ?? object).path);
  const reader = new RowGroupReader(object, place, await zstdDecoder());
  const newRun = () => new RowGroupRun({ ...kernel, time, seriesFilters }, reader, deps.derived);
  try {
    let run: RowGroupRun | undefined = newRun();
    for (const group of groups) {
      const own = rangesIn(group, ranges);
      if (own.length === 0) continue;
      reader.moveTo(group, { from: own[0]!.from, until: own.at(-1)!.until });
      run ??= newRun();
      for (const range of own) run.add(range);
      if (run.isComplete) {
        yield run.partial();
        run = undefined;
      }
      await deps.reading.turn();
    }
    if (run !== undefined) yield run.partial();
  } finally {
    reader.close();
  }
}

/** Resolves with the rows to read, and the conditions on series that they still have to pass. */
async function selectRows(
  kernel: ScanKernel,
  { resident: object, rows: request }: ObjectSource,
  { engine, summaries, reading }: ObjectScanDeps,
) {
  const { path, rows } = object.base ?? object;
  const filters = [...requestedSeriesFilters(request), ...kernel.seriesFilters];
  const hasAllTimes = request.fromTime <= object.minTime && object.maxTime < request.untilTime;
  const located =
    filters.length === 0 && hasAllTimes
      ? undefined
      : await summaries.read(path, { columns: [] }, (summary) => {
          return summary && extractOf(summary, request, kernel.seriesFilters).stretches;
        });
  const stretches = located ?? [{ from: 0, until: rows }];
  const series = [{ rows: sumOf(stretches, ({ from, until }) => until - from) }];
  const options = { signal: reading.signal };
  const kept = await withoutDeletedRows({ series, stretches }, { engine, object, options });
  return { ranges: kept.stretches, seriesFilters: located ? [] : filters };
}
