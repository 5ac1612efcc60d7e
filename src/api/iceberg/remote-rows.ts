/**
 * Fetches a table's hot rows from other cluster members for one snapshot. They are as fresh as
 * those of a query that starts now.
 */
import { ServiceError } from '../../base/errors.ts';
import type { Catalog, TableEntry } from '../../catalog/api.ts';
import type { MemoryStore, SnapshotRequest, TileSnapshot } from '../../memory/api.ts';
import { type DueRows, RemoteRows, type SendingOptions, sendFragments } from '../../scan/api.ts';

export interface RowsElsewhereOptions extends Omit<SendingOptions, 'due'> {
  readonly catalog: Catalog;
  readonly memory: MemoryStore;
}

/** All rows are fetched for a single scan, whose id is arbitrary. */
const SCAN = 0;
/** Limit on refetching rows whose generation was sealed in the meantime. */
const TRIES_MAX = 10;

export class RowsElsewhere {
  readonly #options: RowsElsewhereOptions;
  readonly #due: DueRows;
  readonly #remoteRows: RemoteRows;
  #tries = 0;

  private constructor(options: RowsElsewhereOptions, due: DueRows) {
    this.#options = options;
    this.#due = due;
    this.#remoteRows = new RemoteRows(options.memory, true);
  }

  static async begin(options: RowsElsewhereOptions): Promise<RowsElsewhere> {
    return new RowsElsewhere(options, await options.others.pass());
  }

  /** Returns undefined if no rows are missing; otherwise resolves once more have been fetched. */
  bring(table: TableEntry, request: SnapshotRequest): Promise<void> | undefined {
    const { catalog, memory, others } = this.#options;
    const columns = table.schema.columns.flatMap((each) =>
      'columnId' in each ? [each.columnId] : [],
    );
    const requested = { scanId: SCAN, table, request, columns, kernel: undefined };
    const missing = this.#remoteRows.missing(requested, {
      tiles: catalog.state.tiles,
      shards: others.shards,
      isHere: (shard) =>
        others.isHeld(shard) && memory.applied(shard) >= (this.#due.get(shard) ?? 0),
    });
    return missing.length === 0 ? undefined : this.#send(missing);
  }

  /** Undefined if the rows are in this process's memory store. */
  snapshot(
    generation: Parameters<MemoryStore['snapshot']>[0],
    request: SnapshotRequest,
  ): TileSnapshot | undefined {
    return this.#remoteRows.snapshot(SCAN, generation, request);
  }

  /** Call once all snapshots are released. */
  drop(): void {
    this.#remoteRows.drop();
  }

  async #send(missing: Parameters<typeof sendFragments>[0]): Promise<void> {
    const sending = { ...this.#options, due: this.#due };
    const sent = await sendFragments(missing, sending, new AbortController().signal);
    if (sent.kind === 'too-many') {
      const text = 'Other members have more recent rows of this table than they may send.';
      throw new ServiceError('ServiceQuotaExceededException', text);
    }
    if (sent.kind === 'read') {
      for (const [at, rows] of sent.rows.entries()) await this.#remoteRows.add(missing[at]!, rows);
    } else if (++this.#tries < TRIES_MAX) await this.#options.catalog.catchUp();
    else throw new ServiceError('ServiceUnavailableException', 'The rows are being moved.');
  }
}
