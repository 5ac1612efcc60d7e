/**
 * Counts the names without rows of a table that has run out of names
 * (catalog/tables/unused-names.ts).
 */

import { LRUCache } from 'lru-cache';
import type { Caller } from '../../base/caller.ts';
import { DIMENSIONS_PER_RECORD_MAX } from '../../base/limits/write.ts';
import { NAME_LABEL } from '../../base/rows/metric-names.ts';
import { EARLIEST_MS } from '../../base/time/ms-ranges.ts';
import {
  type AccountCatalog,
  freeNames,
  type TableName,
  type TableSchema,
} from '../../catalog/api.ts';
import type { Clock } from '../../host/clock.ts';
import { type Listing, labelSources, TableMetrics } from '../../promql/api.ts';
import type { QueryService } from '../../statements/api.ts';
import { metricsResponse } from '../../statements/api.ts';

interface RecountDeps {
  readonly catalog: AccountCatalog;
  readonly queries: QueryService;
  readonly clock: Clock;
}

/** The pause after a count is this many times as long as the count, and at least a few seconds. */
const PAUSE_FACTOR = 10;
const PAUSE_MS_MIN = 3000;

export class NameRecounts {
  readonly #deps: RecountDeps;
  readonly #dueMs = new LRUCache<number, number>({ max: 1000 });

  constructor(deps: RecountDeps) {
    this.#deps = deps;
  }

  /** The count runs in the background. If it fails, a later rejection repeats it. */
  recountIfFull(name: TableName, writer: Caller): void {
    const { catalog, clock } = this.#deps;
    const [table, startMs] = [catalog.findTable(name), clock.elapsedMs()];
    if (table === undefined || startMs < (this.#dueMs.get(table.id) ?? 0)) return;
    // One record can bring many names.
    if (Math.min(...Object.values(freeNames(table.schema))) >= DIMENSIONS_PER_RECORD_MAX) return;
    this.#dueMs.set(table.id, Infinity);
    const pause = () => {
      const nowMs = clock.elapsedMs();
      this.#dueMs.set(table.id, nowMs + Math.max(PAUSE_MS_MIN, PAUSE_FACTOR * (nowMs - startMs)));
    };
    // The writer sees nothing of what is read, and so needs no permission for it.
    this.#recount(name, table.schema, { ...writer, require: () => {} }).then(pause, pause);
  }

  async #recount(table: TableName, schema: TableSchema, caller: Caller): Promise<void> {
    const { catalog, queries } = this.#deps;
    const selections = [{ matchers: [], fromMs: EARLIEST_MS, toMs: Infinity }];
    const sender = { caller, signal: () => new AbortController().signal };
    const list = async (output: Listing): Promise<readonly string[]> => {
      const body = await metricsResponse(
        queries,
        { table, selections, output, binMsMax: 0 },
        sender,
      );
      return JSON.parse(new TextDecoder().decode(body)).data;
    };
    const metrics = TableMetrics.of(schema);
    const sources = labelSources(metrics, metrics.measures);
    const idsOf = (labels: Iterable<string>) =>
      new Set([...labels].flatMap((label) => [...(sources.get(label) ?? [])]));
    const names = await list({ kind: 'values', label: NAME_LABEL });
    await catalog.setUnusedNames(table, {
      metrics: Math.max(0, metrics.measures.length - names.length),
      labels: idsOf(sources.keys()).size - idsOf(await list({ kind: 'labels' })).size,
    });
  }
}
