/**
 * Keeps the SeriesLimits of each table that has limits on series. It discards them when the table's
 * series may have changed other than by a write, so that the next write reads them again.
 */
import type { TableId } from '../base/brand.ts';
import { ownerOf } from '../base/rows/metric-names.ts';
import type { Catalog, CatalogChange, TableEntry } from '../catalog/api.ts';
import type { Logger } from '../host/logger.ts';
import { SeriesLimits, type SeriesLimitsOptions, type StoredSeries } from './series-limits.ts';

export interface TableLimitsOptions extends Pick<SeriesLimitsOptions, 'clock' | 'timers'> {
  readonly catalog: Catalog;
  readonly logger?: Pick<Logger, 'warn'>;
  /** Yields the series that have rows since a time. Without it, limits on series do not apply. */
  readonly storedSeries?: (
    table: TableEntry,
    sinceMs: number,
  ) => AsyncIterable<readonly StoredSeries[]>;
}

export class TableLimits {
  readonly #options: TableLimitsOptions;
  readonly #limits = new Map<TableId, SeriesLimits>();

  constructor(options: TableLimitsOptions) {
    this.#options = options;
    options.catalog.onChange((change) => this.#follow(change));
  }

  /** Returns the limits that apply to a write into this table, if there are any. */
  of(written: TableEntry, nowMs: number): SeriesLimits | undefined {
    const { catalog, clock, timers, logger, storedSeries } = this.#options;
    const owner = this.#ownerOf(written);
    if (!owner?.schema.kind.seriesMaxima || !storedSeries) return undefined;
    let limits = this.#limits.get(owner.id);
    if (limits === undefined) {
      const { id, database, name: table } = owner;
      limits = new SeriesLimits(owner.schema, {
        clock,
        timers,
        read: (sinceMs) => storedSeries(catalog.tableById(id) ?? owner, sinceMs),
        onReadFailed: (err) =>
          logger?.warn({ err, database, table }, 'failed to read the series for a limit'),
      });
      this.#limits.set(id, limits);
    }
    return limits.update(owner.schema, nowMs);
  }

  #follow(change: CatalogChange): void {
    if (change.kind === 'table-deleted' || change.kind === 'columns-renamed') {
      this.#limits.delete(change.table.id);
    } else if (change.kind === 'table-updated') {
      const { id, schema } = change.table;
      if (!this.#limits.get(id)?.fits(schema)) this.#limits.delete(id);
    } else if (change.kind === 'tiles-changed') {
      const id = change.mutated ?? change.retyped;
      const table = id === undefined ? undefined : this.#options.catalog.tableById(id);
      const owner = table && this.#ownerOf(table);
      if (owner !== undefined) this.#limits.delete(owner.id);
    }
  }

  /**
   * A table of metrics has its NaN samples and staleness markers in a companion table, which shares
   * its limits. Returns the table of metrics for such a companion, and any other table itself.
   */
  #ownerOf(written: TableEntry): TableEntry | undefined {
    const { account, database, name } = written;
    const table = ownerOf(name);
    if (table === name) return written;
    return this.#options.catalog.forAccount(account).findTable({ database, table });
  }
}
