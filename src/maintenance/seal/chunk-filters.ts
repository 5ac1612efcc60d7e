/**
 * Adds Bloom filters to the column chunks in which users look up values, so that a condition such
 * as `trace_id = '…'` skips row groups. DuckDB writes filters only for chunks with a dictionary,
 * which leaves out those with the most distinct values.
 *
 * A filter takes about two bytes per distinct value, which is as much as a value of a counter. The
 * other chunks therefore get one only if they look like those of events:
 *
 *     string measure     always
 *     dimension          if most rows have a different value than the previous row
 *     BIGINT measure     if it hardly compresses, or if a string of its row group has got a filter
 */
import { assertDefined } from '../../base/assert.ts';
import { isHiddenColumn } from '../../base/rows/hidden-columns.ts';
import {
  BloomFilter,
  type NamedColumn,
  type StoredChunk,
  type StoredGroup,
} from '../../magnetic/api.ts';
import type { ColumnBuffer } from './column-buffer.ts';

export interface GatheredColumn {
  readonly column: NamedColumn;
  readonly buffer: ColumnBuffer;
}

/** Random identifiers take eight bytes each, whereas counters and gauges take up to five. */
const IDENTIFIER_BYTES_MIN = 6;

export class ChunkFilters {
  readonly #groupsOfEvents = new Set<StoredGroup>();

  /** Adds filters to the chunks of a column. Its buffer has the rows of all groups. Strings come first. */
  add(gathered: GatheredColumn, groups: readonly StoredGroup[]): void {
    const { column, buffer } = gathered;
    let until = 0;
    for (const group of groups) {
      const from = until;
      until += group.rows;
      const chunk = assertDefined(group.chunks.get(column.fieldId), 'an encoded chunk');
      if (!chunk.hasValues || chunk.filter || chunk.metadata.bloom_filter_offset !== undefined)
        continue;
      if (!this.#needsFilter(gathered, group, { chunk, from })) continue;
      const filter = new BloomFilter(group.rows);
      buffer.addTo(filter, from, until);
      group.chunks.set(column.fieldId, { ...chunk, filter: filter.encode() });
      if (column.type === 'VARCHAR') this.#groupsOfEvents.add(group);
    }
  }

  #needsFilter(
    { column: { holds }, buffer }: GatheredColumn,
    group: StoredGroup,
    { chunk, from }: { readonly chunk: StoredChunk; readonly from: number },
  ): boolean {
    if (holds.kind === 'dimension')
      return 2 * buffer.stringRuns(from, from + group.rows) > group.rows;
    if (holds.kind !== 'measure') return false;
    // The id of a load has long runs, which the statistics of its chunks describe well.
    if (holds.type === 'varchar' && isHiddenColumn(holds.columnId)) return false;
    if (holds.type !== 'bigint') return holds.type === 'varchar';
    const { total_compressed_size: bytes, statistics } = chunk.metadata;
    const values = group.rows - Number(statistics?.null_count ?? 0);
    return this.#groupsOfEvents.has(group) || Number(bytes) >= IDENTIFIER_BYTES_MIN * values;
  }
}
