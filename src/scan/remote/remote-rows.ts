/**
 * Determines which hot rows a table snapshot must fetch from other members of a cluster, and holds
 * them once they have arrived. snapshot/take-snapshot.ts sends the requests. A *generation* is the
 * hot rows of one tile, and a *fragment* is a scan or an aggregate that another member runs.
 *
 *     scan ──► generations that are not local ──► fragments, one per shard ──► their rows
 *
 * The rows become tiles in local memory until the snapshot is released. If the scan has a *kernel*
 * (an aggregate that needs no SQL) and the rows are many, the other member sends partial groups
 * instead. Groups cannot be deduplicated, so they are valid only while no other source has versions
 * of the same rows.
 */

import { assertDefined } from '../../base/assert.ts';
import type { GenerationId, LogIndex, ShardId } from '../../base/brand.ts';
import type { RowBounds } from '../../base/types.ts';
import type { TableEntry } from '../../catalog/api.ts';
import type { MemoryStore, RemoteTile, TileSnapshot } from '../../memory/api.ts';
import {
  aggregateOf,
  type Fragment,
  type FragmentResult,
  type FragmentTile,
  type GenerationSplit,
  hasOverlaps,
  NO_FILTER,
  type ScanKernel,
  scanOf,
  type TimeSpan,
} from '../../operators/api.ts';
import {
  canHold,
  generationsOf,
  type ShardLayout,
  shardOf,
  type Tile,
  type TileIndex,
} from '../../tiles/api.ts';
import { prunedEntries } from '../select/tile-sources.ts';

/** Says which rows and columns a scan reads of its table. */
export interface RequestedRows {
  readonly scanId: number;
  readonly table: TableEntry;
  readonly request: RowBounds;
  /** Ids of the measure columns that the scan reads. */
  readonly columns: readonly number[];
  /** Without a kernel, raw rows are always fetched, never groups. */
  readonly kernel: ScanKernel | undefined;
  /** Set only for the steps by which the server counts the rows of an unfinished INSERT. */
  readonly seesUncommitted?: boolean;
}

interface FetchedGeneration extends FragmentTile {
  readonly scanId: number;
  /** Absent if groups were fetched instead of rows. */
  readonly tile?: RemoteTile;
}

const ALWAYS: TimeSpan = { from: -(1n << 63n), to: 1n << 63n };

export class RemoteRows {
  readonly #memory: MemoryStore;
  readonly #rows = new Map<string, FetchedGeneration>();
  readonly #groups = new Map<number, readonly Uint8Array[]>();

  constructor(memory: MemoryStore) {
    this.#memory = memory;
  }

  /** Returns fragments for the hot rows that the scan still lacks, according to the tile index. */
  missing(
    requested: RequestedRows,
    deps: {
      readonly tiles: TileIndex;
      readonly layout: ShardLayout;
      readonly isLocal: (shard: ShardId) => boolean;
      /** The position of the snapshot in the metadata log. */
      readonly position: LogIndex;
    },
  ): readonly Fragment[] {
    const { scanId, table, request: rows, columns, kernel, seesUncommitted } = requested;
    const seen = seesUncommitted ? {} : { asOf: { table: table.id, position: deps.position } };
    const byShard = new Map<ShardId, GenerationSplit[]>();
    for (const tile of prunedEntries(deps.tiles, table, rows).tiles) {
      const shard = shardOf(tile.id, deps.layout);
      if (deps.isLocal(shard)) continue;
      const overlaps = overlapsIn(tile, rows);
      for (const generation of generationsOf(tile)) {
        if (this.#rows.has(keyOf(scanId, generation))) continue;
        const sources = byShard.get(shard) ?? [];
        sources.push({ kind: 'generation', generation, shard, rows, columns, overlaps, ...seen });
        byShard.set(shard, sources);
      }
    }
    return [...byShard.values()].map((splits): Fragment => {
      if (kernel !== undefined)
        return aggregateOf(kernel, { scanId, names: [], mode: { kind: 'partial' } }, splits);
      return { kind: 'scan', scanId, splits, filter: NO_FILTER, columns: [] };
    });
  }

  /**
   * Whether rows behind the fetched groups may now also be in other sources, because their
   * generation was sealed or another generation has started in the same tile.
   */
  hasOutdatedGroups({ scanId, table, request }: RequestedRows, tiles: TileIndex): boolean {
    const grouped = [...this.#rows.values()].filter((rows) => rows.scanId === scanId && !rows.tile);
    if (grouped.length === 0) return false;
    const found = prunedEntries(tiles, table, request).tiles;
    return grouped.some(({ generation, statistics }) => {
      const tile = found.find((each) => generationsOf(each).includes(generation));
      return tile === undefined || hasOverlaps(statistics, overlapsIn(tile, request));
    });
  }

  /** Stores the response to one of the fragments that missing() has returned. */
  async add(fragment: Fragment, { blocks, tiles }: FragmentResult): Promise<void> {
    const { scanId, splits: sources } = scanOf(fragment);
    this.#groups.set(scanId, [...(this.groupsOf(scanId) ?? []), ...blocks]);
    const byGeneration = new Map(tiles.map((tile) => [tile.generation, tile]));
    for (const source of sources) {
      if (source.kind !== 'generation') continue;
      const read = assertDefined(byGeneration.get(source.generation), 'the rows of a generation');
      const tile = read.image && (await this.#memory.adoptImage(read.image));
      this.#rows.set(keyOf(scanId, source.generation), { ...read, scanId, ...(tile && { tile }) });
    }
  }

  /**
   * Returns undefined if the rows were not fetched because they are in the local memory store. If
   * groups were fetched instead, the snapshot has the statistics of the rows but no rows.
   */
  snapshot(scanId: number, generation: GenerationId, rows: RowBounds): TileSnapshot | undefined {
    const fetched = this.#rows.get(keyOf(scanId, generation));
    if (fetched === undefined || fetched.tile !== undefined) return fetched?.tile?.snapshot(rows);
    const none = this.#memory.snapshot(generation, { ...rows, untilTime: rows.fromTime });
    return { ...none, statistics: fetched.statistics };
  }

  /** Whether rows or groups of the generation were fetched for the scan. */
  has(scanId: number, generation: GenerationId): boolean {
    return this.#rows.has(keyOf(scanId, generation));
  }

  /**
   * Returns the encoded groups that other members computed for the scan; undefined if there are
   * none.
   */
  groupsOf(scanId: number): readonly Uint8Array[] | undefined {
    const groups = this.#groups.get(scanId);
    return groups?.length === 0 ? undefined : groups;
  }

  /** Releases the tiles. Call it when no more snapshots will be taken. */
  drop(): void {
    for (const { tile } of this.#rows.values()) tile?.drop();
    this.#rows.clear();
  }
}

/**
 * Returns the time ranges in which other sources of the tile may hold versions of its hot rows. If
 * the tile has two generations, that is all of time.
 */
function overlapsIn(tile: Tile, rows: RowBounds): readonly TimeSpan[] {
  if (generationsOf(tile).length > 1) return [ALWAYS];
  const objects = tile.objects.filter((object) => canHold(object, rows));
  return objects.map(({ minTime, maxTime }) => ({ from: minTime, to: maxTime }));
}

function keyOf(scanId: number, generation: GenerationId): string {
  return `${scanId} ${generation}`;
}
