/** Describes views for SHOW CREATE VIEW and the system views. */
import { sumOf } from '../../../base/arithmetic.ts';
import { assertDefined } from '../../../base/assert.ts';
import { quotedText } from '../../../base/sql-quotes.ts';
import {
  type AccountState,
  kindOfTable,
  type MaterializedView,
  pendingBins,
  sealedSpans,
  type TableEntry,
} from '../../../catalog/api.ts';
import { VARCHAR } from '../../analyse/api.ts';
import type { FixedResult } from '../run/fixed-pages.ts';
import { qualifiedName } from './view-queries.ts';

export function showCreateView(table: TableEntry): FixedResult {
  const { view, comment, materialization, retention } = table;
  const { memoryHours, magneticDays } = retention;
  const lines = [
    `CREATE ${kindOfTable(table).toUpperCase()} ${qualifiedName(table)}`,
    comment && `COMMENT ${quotedText(comment)}`,
    materialization &&
      `WITH (memory_retention = '${memoryHours}h', magnetic_retention = '${magneticDays}d')`,
    `AS ${assertDefined(view, 'a view').sql}`,
  ];
  const name = materialization ? 'Create Materialized View' : 'Create View';
  return { columns: [{ name, type: VARCHAR }], rows: [[lines.filter(Boolean).join('\n')]] };
}

/**
 * Returns the number of bins that await a refresh, and the share of the source's sealed rows that
 * are in other bins. An object counts in proportion to its time.
 */
export function progressOf(state: AccountState, { materialization }: MaterializedView) {
  const pending = pendingBins(materialization);
  const staleBins = sumOf(pending, ([from, until]) => (until - from) / materialization.binMs);
  if (staleBins === 0) return { staleBins, progress: 1 };
  const spans = sealedSpans(state, materialization.source);
  const staleRows = sumOf(spans, ({ range: [first, end], rows }) => {
    const ms = sumOf(pending, ([from, until]) =>
      Math.max(0, Math.min(end, until) - Math.max(first, from)),
    );
    return (rows * ms) / (end - first);
  });
  return {
    staleBins,
    progress: Math.max(0, 1 - staleRows / (sumOf(spans, ({ rows }) => rows) || 1)),
  };
}
