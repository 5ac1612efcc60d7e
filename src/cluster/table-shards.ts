/**
 * Tells gateways which shard takes a table's newest rows. A gateway then sends writes to the
 * shard's owner and queries to a member that holds its rows, which saves forwarding the rows.
 *
 * This is only a hint, because any member serves any request. A gateway therefore never waits for
 * it: it uses the last response, and requests a new one in the background.
 */
import { LRUCache } from 'lru-cache';
import type { ShardId } from '../base/brand.ts';
import {
  OWNER_RESPONSE_MS_MAX,
  TABLE_SHARD_AGE_MS_MAX,
  TABLE_SHARDS_CACHED_MAX,
} from '../base/limits/cluster.ts';
import type { Catalog } from '../catalog/api.ts';
import type { Clock } from '../host/clock.ts';
import type { Bus } from '../substrate/bus/api.ts';
import { shardOf, WHOLE_PLANE } from '../tiles/api.ts';

const TABLES_ROLE = 'memory.tables';

// @format table-shard-request
/** A table as a request names it. The access key determines the account. */
export interface NamedTable {
  readonly accessKeyId: string;
  readonly database: string;
  readonly table: string;
}

/** Responds to gateways until the returned function is called. */
export function serveTableShards(options: {
  readonly bus: Bus;
  readonly self: string;
  readonly catalog: Catalog;
  readonly accountOf: (accessKeyId: string) => string;
}): () => void {
  const { bus, self, catalog, accountOf } = options;
  return bus.serve(TABLES_ROLE, self, async (payload) => {
    const name = JSON.parse(Buffer.from(payload).toString()) as NamedTable;
    const table = catalog.forAccount(accountOf(name.accessKeyId)).findTable(name);
    const { spaceLo, spaceHi, timeHi } = WHOLE_PLANE;
    const newest = table && catalog.state.tiles.at(table.id, spaceLo, timeHi - 1n);
    // The rows of a table that is split by key have several owners, so none is a better choice.
    const isWhole = newest?.rectangle.spaceHi === spaceHi;
    return Buffer.from(isWhole ? String(shardOf(newest.id, catalog.state)) : '');
  });
}

interface Hint {
  shard: ShardId | undefined;
  readonly requestedMs: number;
}

/** A gateway's cache of hints. */
export class TableShards {
  readonly #bus: Bus;
  readonly #clock: Clock;
  readonly #hints = new LRUCache<string, Hint>({ max: TABLE_SHARDS_CACHED_MAX });

  constructor({ bus, clock }: { readonly bus: Bus; readonly clock: Clock }) {
    this.#bus = bus;
    this.#clock = clock;
  }

  of(name: NamedTable): ShardId | undefined {
    return this.#hints.get(JSON.stringify(name))?.shard;
  }

  /**
   * Call it only after a member has accepted a request, so that strangers cannot fill the cache.
   */
  refresh(name: NamedTable, member: string): void {
    const key = JSON.stringify(name);
    const [last, requestedMs] = [this.#hints.get(key), this.#clock.elapsedMs()];
    if (last !== undefined && requestedMs - last.requestedMs < TABLE_SHARD_AGE_MS_MAX) return;
    const hint = { shard: last?.shard, requestedMs };
    this.#hints.set(key, hint);
    const request = { role: TABLES_ROLE, member, payload: Buffer.from(key) };
    this.#bus.request({ ...request, timeoutMs: OWNER_RESPONSE_MS_MAX }).then(
      (response) => {
        const shard = Buffer.from(response).toString();
        hint.shard = shard === '' ? undefined : (Number(shard) as ShardId);
      },
      // The last hint remains in use until the next attempt.
      () => {},
    );
  }
}
