/**
 * Fetches the hot rows that a planned statement needs but cannot read locally, because other
 * members hold them or because the local replica lags behind the position that the statement must
 * see.
 */
import { ServiceError } from '../../../base/errors.ts';
import type { Catalog } from '../../../catalog/api.ts';
import type { MemoryStore } from '../../../memory/api.ts';
import {
  type Fragment,
  isDivisible,
  type RemoteRows,
  type RequestedRows,
  type SendingOptions,
  sendFragments,
} from '../../../scan/api.ts';
import type { ScannedTable } from './scanned-table.ts';

export interface RemoteRowFetcherOptions extends SendingOptions {
  readonly catalog: Catalog;
  readonly memory: MemoryStore;
  readonly signal: AbortSignal;
}

export class RemoteRowFetcher {
  readonly #options: RemoteRowFetcherOptions;

  constructor(options: RemoteRowFetcherOptions) {
    this.#options = options;
  }

  /** Returns the fragments that remain to be fetched, given the current tiles and shards. */
  missing(tables: readonly ScannedTable[], remoteRows: RemoteRows): readonly Fragment[] {
    const { catalog, memory, others, due } = this.#options;
    const deps = {
      tiles: catalog.state.tiles,
      shards: others.shards,
      isHere: (shard: Parameters<MemoryStore['applied']>[0]) =>
        others.isHeld(shard) && memory.applied(shard) >= (due.get(shard) ?? 0),
    };
    return tables.flatMap((table) => remoteRows.missing(requestedRowsOf(table), deps));
  }

  /**
   * Resolves with false if a generation does not exist any more. The catalog then knows where its
   * rows are. Throws ServiceUnavailableException if no member has the rows.
   */
  async bring(missing: readonly Fragment[], remoteRows: RemoteRows): Promise<boolean> {
    const { catalog, signal } = this.#options;
    const sent = await sendFragments(missing, this.#options, signal);
    if (sent.kind === 'too-many') throw tooMany();
    if (sent.kind === 'read') {
      for (const [at, rows] of sent.rows.entries()) await remoteRows.add(missing[at]!, rows);
      return true;
    }
    await catalog.catchUp();
    return false;
  }
}

export function requestedRowsOf({
  plan,
  table,
  request,
  kernel,
  measures,
}: ScannedTable): RequestedRows {
  const columns = measures.map(({ id }) => id);
  const grouped = kernel && isDivisible(kernel) ? kernel : undefined;
  return { scanId: plan.scan, table, request, columns, kernel: grouped };
}

function tooMany(): ServiceError {
  return new ServiceError(
    'QueryExecutionException',
    'The query needs more recent rows of other processes than it may. Narrow its time range.',
  );
}
