/** Reads bins of a materialized view as a query sees them, in order to write them as files. */

import { deserialize } from 'node:v8';
import { assertDefined } from '../base/assert.ts';
import type { CreatorOf } from '../base/caller.ts';
import { REFRESH_ROWS_MAX } from '../base/limits/views.ts';
import { sumOf } from '../base/numbers/arithmetic.ts';
import type { DownsampledSeries } from '../base/rows/downsampling.ts';
import type { MsRange } from '../base/time/ms-ranges.ts';
import {
  binCount,
  type Catalog,
  type MaterializedView,
  sealedSpans,
  type TableEntry,
} from '../catalog/api.ts';
import type { OwnRead, QueryEngine, ResultRow } from '../query/execute/api.ts';

export interface ViewRowsDeps {
  readonly catalog: Catalog;
  readonly engine: Pick<QueryEngine, 'rows' | 'metrics' | 'clientError'>;
  readonly creatorOf: CreatorOf;
}

/** Values that are collected in the heap before they are written. */
const VALUES_PER_BATCH = 400_000;

/** Yields the rows in time order, and in batches that are never empty. Throws ServiceError. */
export async function* viewRows(
  deps: ViewRowsDeps,
  view: TableEntry,
  bins: MsRange,
  signal: AbortSignal,
): AsyncGenerator<readonly ResultRow[]> {
  const read = { kind: 'view-bins', table: view.id, bins } as const;
  let rows: ResultRow[] = [];
  for await (const page of deps.engine.rows({ ...senderOf(deps, view, signal), read })) {
    for (const row of page) rows.push(row);
    if (rows.length * (rows[0]?.length ?? 0) < VALUES_PER_BATCH) continue;
    yield rows;
    rows = [];
  }
  if (rows.length > 0) yield rows;
}

/**
 * The same for a downsampled view. Long objects are read in slices of time, which bounds memory.
 */
export async function* downsampledSeries(
  deps: ViewRowsDeps,
  view: MaterializedView,
  bins: MsRange,
  signal: AbortSignal,
): AsyncGenerator<readonly DownsampledSeries[]> {
  const { source, binMs } = view.materialization;
  const { database, name: table } = assertDefined(deps.catalog.tableById(source), 'the source');
  const rows = sumOf(sealedSpans(deps.catalog.state, source, bins), (span) => span.rows);
  const slices = Math.max(1, Math.round(rows / REFRESH_ROWS_MAX));
  const sliceMs = binMs * Math.ceil(binCount(bins, view.materialization) / slices);
  const sender = senderOf(deps, view, signal);
  for (let [fromMs] = bins; fromMs < bins[1]; fromMs += sliceMs) {
    const selections = [{ matchers: [], fromMs, toMs: Math.min(bins[1], fromMs + sliceMs) - 1 }];
    const promql = {
      table: { database, table },
      selections,
      output: { kind: 'downsample', binMs },
    } as const;
    yield deserialize(await deps.engine.metrics({ ...sender, promql }));
  }
}

/** The server reads as the owner of the view's account. */
function senderOf(
  { catalog, creatorOf }: ViewRowsDeps,
  view: TableEntry,
  signal: AbortSignal,
): OwnRead {
  const { accountId } = catalog.forAccount(view.account);
  const sql = `materialized view ${view.database}.${view.name}`;
  return { sql, caller: creatorOf(accountId, undefined, sql), signal };
}
