/**
 * Reads parts in this process, for its own statements and for other processes: opens their sources,
 * and has query workers read them.
 *
 *     generations ─► far enough, and known? ─► snapshots, all in one turn ──┐
 *     objects ─► brought to this machine ─► decoded, unless they are there ─┼─► groups, or rows
 *     tiles that the statement has opened ──────────────────────────────────┘
 *
 * Hot rows are grouped for other processes only if they are many, and if no other source can have
 * versions of them. Otherwise they are sent as they are.
 *
 * Each worker reads one part at a time. A request gets no more places in the line than there are
 * workers, so the parts of several statements take turns, and accounts do so, too (semaphore.ts).
 */
import { sumOf } from '../../base/arithmetic.ts';
import { assertDefined } from '../../base/assert.ts';
import type { ShardId } from '../../base/brand.ts';
import { ServiceError } from '../../base/errors.ts';
import {
  OWNER_ANSWER_MS_MAX,
  REMOTE_ROWS_BYTES_MAX,
  ROWS_GROUPED_CELLS_MIN,
} from '../../base/limits/cluster.ts';
import {
  IN_PLACE_CELLS_MAX,
  QUERIES_RUNNING_PER_WORKER,
  QUERIES_WAITING_MAX,
} from '../../base/limits/query.ts';
import { Semaphore } from '../../base/semaphore.ts';
import type { Catalog } from '../../catalog/api.ts';
import { abortAfter, nextTurn, type Timers } from '../../host/timers.ts';
import type { MagneticStore, ObjectPin } from '../../magnetic/api.ts';
import type { MemoryStore, TileSnapshot } from '../../memory/api.ts';
import type { ScanKernel } from '../kernel/scan-kernel.ts';
import { extentsOf, fitsKernel } from '../kernel-extents.ts';
import type { FragmentRunnerMetrics } from '../metrics.ts';
import { withOwnPaths } from '../object-cache/cached-object.ts';
import type { ObjectCache } from '../object-cache/object-cache.ts';
import { RunFailure } from '../run-failure.ts';
import { sampledValues } from '../sampled-values.ts';
import {
  type Fragment,
  type FragmentResult,
  type FragmentsRequest,
  type FragmentsResponse,
  type GenerationSource,
  hasOverlaps,
  type ObjectSource,
} from './fragment.ts';
import { readFragment, TileDictionaries } from './read-fragment.ts';
import { splitFragment } from './split-fragment.ts';

/**
 * Has a thread read a part whose sources are open. The promise settles when nothing reads them any
 * more, even if it fails. It resolves with undefined if there are too many groups.
 */
export type ReadInThread = (
  part: Fragment,
  signal: AbortSignal,
) => Promise<FragmentResult | undefined>;

export interface FragmentRunnerOptions {
  readonly memory: MemoryStore;
  readonly magnetic: MagneticStore;
  readonly objectCache: ObjectCache;
  readonly read: ReadInThread;
  /** How many threads there are. */
  readonly threads: number;
  /** How many threads an account may use at once; all of them by default. */
  readonly threadsOf?: (account: string) => number;
  readonly timers: Timers;
  readonly metrics: FragmentRunnerMetrics;
  /** Cells of hot rows from which their groups are sent instead of the rows; for tests. */
  readonly groupedCellsMin?: number;
  /** Absent if the process holds no hot rows. */
  readonly hot?: {
    readonly catalog: Pick<Catalog, 'catchUp'>;
    readonly isHeld: (shard: ShardId) => boolean;
  };
}

interface OpenGeneration {
  readonly source: GenerationSource;
  readonly snapshot: TileSnapshot;
}

/** What is read of a part with generations, all of which are grouped, or sent as they are. */
interface OpenPart {
  readonly part: Fragment;
  readonly snapshots: readonly TileSnapshot[];
  readonly cells: number;
  readonly isSent: boolean;
}

/** What all reads for one request have in common. */
interface Reading {
  readonly account: string | undefined;
  readonly signal: AbortSignal;
  readonly places: Semaphore;
}

export class FragmentRunner {
  readonly #options: FragmentRunnerOptions;
  /** Admits parts with objects. Decoding these leaves the threads free for other work. */
  readonly #objects: Semaphore;
  readonly #threads: Semaphore;
  /** Parts that have pinned their objects, and functions that let waiting ones try again. */
  #pins = 0;
  readonly #waiting: (() => void)[] = [];

  constructor(options: FragmentRunnerOptions) {
    this.#options = options;
    const { threads, threadsOf: maxOf } = options;
    const places = threads * QUERIES_RUNNING_PER_WORKER;
    this.#objects = new Semaphore(places, { lineMax: QUERIES_WAITING_MAX });
    this.#threads = new Semaphore(threads, maxOf && { maxOf });
  }

  /**
   * Throws if this process cannot read the parts. Another one may be able to. The promise settles
   * when nothing reads the parts any more.
   */
  async run(request: FragmentsRequest, signal: AbortSignal): Promise<FragmentsResponse> {
    const state = await this.#stateOf(request, signal);
    if (state !== 'here') return { kind: state };
    // Nothing is awaited between the first snapshot and the last, so they are of one moment.
    const hot = request.parts.map((part) => openHot(part, this.#options));
    const sent = hot.flat().filter(({ isSent }) => isSent);
    if (bytesOf(sent) > REMOTE_ROWS_BYTES_MAX) {
      for (const { snapshots } of hot.flat()) releaseAll(snapshots);
      return { kind: 'too-many' };
    }
    const ending = new AbortController();
    const reading = {
      account: request.account,
      signal: AbortSignal.any([signal, ending.signal]),
      places: new Semaphore(this.#options.threads),
    };
    const reads = request.parts.map((part, at) => this.#read(part, hot[at] ?? [], reading));
    try {
      const parts = (await Promise.all(reads)).filter((part) => part !== undefined);
      return parts.length < reads.length ? { kind: 'too-many' } : { kind: 'read', parts };
    } catch (error) {
      ending.abort();
      await Promise.allSettled(reads);
      if (!(error instanceof RunFailure) || error.kind !== 'user') throw error;
      return { kind: 'refused', text: error.message };
    }
  }

  /**
   * Tells whether this process knows all generations, and has applied as much of their shards' logs
   * as the query has to see.
   */
  async #stateOf(
    { due, parts }: FragmentsRequest,
    signal: AbortSignal,
  ): Promise<'here' | 'gone' | 'missing'> {
    const generations = parts.flatMap(generationsOf);
    if (generations.length === 0) return 'here';
    const { memory, timers, hot } = this.#options;
    const { catalog, isHeld } = assertDefined(hot, 'hot rows');
    const inTime = AbortSignal.any([signal, abortAfter(timers, OWNER_ANSWER_MS_MAX)]);
    const arrived = await Promise.all(
      [...due].map(([shard, index]) => isHeld(shard) && memory.waitApplied(shard, index, inTime)),
    );
    const areKnown = (): boolean =>
      generations.every(({ generation }) => memory.hasGeneration(generation));
    if (!areKnown()) await catalog.catchUp();
    if (!areKnown()) return 'gone';
    const isHere = arrived.every(Boolean) && [...due.keys()].every(isHeld);
    return isHere && !signal.aborted ? 'here' : 'missing';
  }

  async #read(
    part: Fragment,
    hot: readonly OpenPart[],
    reading: Reading,
  ): Promise<FragmentResult | undefined> {
    const objects = part.sources.flatMap((source) =>
      source.kind === 'object' && source.reading !== 'kept' ? source : [],
    );
    if (objects.length > 0) return await this.#readObjects(part, objects, reading);
    if (generationsOf(part).length === 0) return await this.#inThread(part, reading);
    const rows = joined(await Promise.all(hot.map((each) => this.#readHot(each, reading))));
    const slabs = rows?.tiles.flatMap(({ image }) => image?.slabs ?? []) ?? [];
    const sent = [...(rows?.groups ?? []), ...slabs];
    const bytes = sumOf(sent, ({ byteLength }) => byteLength);
    this.#options.metrics.hotBytes.inc(bytes);
    return rows;
  }

  /** Reads few rows in this thread, because that takes less time than asking another one. */
  async #readHot(open: OpenPart, reading: Reading): Promise<FragmentResult | undefined> {
    const { part, snapshots, cells, isSent } = open;
    const { memory, threads, metrics } = this.#options;
    metrics.hotFragments.inc({ kind: isSent ? 'image' : 'groups' }, snapshots.length);
    try {
      if (cells <= IN_PLACE_CELLS_MAX) {
        const { slabs } = memory;
        const thread = { engine: undefined, slabs, dictionaries: new TileDictionaries() };
        return await readFragment(part, thread, { turn: nextTurn, signal: reading.signal });
      }
      const shares = isSent ? [part] : splitFragment(part, threads);
      const rows = joined(await settled(shares.map((share) => this.#inThread(share, reading))));
      if (rows === undefined || shares.length === 1) return rows;
      const tiles = snapshots.map(({ descriptor, statistics }) => {
        return { generation: descriptor.generation, statistics };
      });
      return { ...rows, tiles };
    } finally {
      releaseAll(snapshots);
    }
  }

  #inThread(
    part: Fragment,
    { signal, places, account }: Reading,
  ): Promise<FragmentResult | undefined> {
    return places.run(() =>
      this.#threads.run(async () => {
        signal.throwIfAborted();
        return await this.#options.read(part, signal);
      }, account),
    );
  }

  /**
   * Decodes the objects that are not in memory yet, from copies on this machine, and has a thread
   * read them.
   */
  async #readObjects(
    part: Fragment,
    objects: readonly ObjectSource[],
    reading: Reading,
  ): Promise<FragmentResult | undefined> {
    const { signal, account } = reading;
    const { magnetic, objectCache, metrics } = this.#options;
    const { fetch, release } = await this.#pin(objects, signal);
    try {
      await fetch?.();
      const rows = await this.#objects.run(async () => {
        signal.throwIfAborted();
        const own = objects.map((object) => withOwnPaths(object, magnetic));
        // All objects of a part are wanted alike.
        const { rows: wanted, reading: way } = assertDefined(own[0], 'an object');
        const snapshots = way === 'decoded' ? await objectCache.open(own, wanted) : [];
        const sources = own.map((object, at) => {
          const tile = snapshots[at]?.descriptor;
          return tile === undefined ? object : { ...object, tile };
        });
        try {
          return await this.#inThread({ ...part, sources }, reading);
        } finally {
          releaseAll(snapshots);
        }
      }, account);
      metrics.objectFragments.inc({ outcome: 'finished' });
      return rows;
    } catch (error) {
      metrics.objectFragments.inc({ outcome: signal.aborted ? 'cancelled' : 'failed' });
      throw error;
    } finally {
      release();
      this.#pins--;
      for (const goOn of this.#waiting.splice(0)) goOn();
    }
  }

  /** Pins the objects, when other parts have made room if there is none for all at once. */
  async #pin(objects: readonly ObjectSource[], signal: AbortSignal): Promise<ObjectPin> {
    const files = objects.map(({ file }) => file);
    for (;;) {
      signal.throwIfAborted();
      try {
        const pin = this.#options.magnetic.pin(files);
        this.#pins++;
        return pin;
      } catch (error) {
        const mayPass = error instanceof ServiceError && error.name === 'ThrottlingException';
        if (!mayPass || this.#pins === 0) throw error;
        await new Promise<void>((resolve) => this.#waiting.push(resolve));
      }
    }
  }
}

/** Resolves like Promise.all(), but waits for all of them if one fails. */
async function settled<T>(promises: readonly Promise<T>[]): Promise<readonly T[]> {
  await Promise.allSettled(promises);
  return await Promise.all(promises);
}

/** Returns undefined if one of them is undefined, because it had too many groups. */
function joined(all: readonly (FragmentResult | undefined)[]): FragmentResult | undefined {
  const whole = all.filter((rows) => rows !== undefined);
  if (whole.length < all.length) return undefined;
  return {
    groups: whole.flatMap(({ groups }) => groups),
    tiles: whole.flatMap(({ tiles }) => tiles),
    readers: whole.flatMap(({ readers = [] }) => readers),
  };
}

/** Separates the generations that are grouped here from those whose rows are sent. */
function openHot(
  part: Fragment,
  { memory, groupedCellsMin = ROWS_GROUPED_CELLS_MIN }: FragmentRunnerOptions,
): readonly OpenPart[] {
  const kernel = 'kernel' in part ? part.kernel : undefined;
  const sent: OpenGeneration[] = [];
  const grouped: OpenGeneration[] = [];
  for (const source of generationsOf(part)) {
    const snapshot = memory.snapshot(source.generation, source.rows);
    const isSent = kernel === undefined || hasOverlaps(snapshot.statistics, source.rivals);
    (isSent ? sent : grouped).push({ source, snapshot });
  }
  const isWorthIt = cellsOf(grouped) >= groupedCellsMin;
  const tiles = grouped.map(
    ({ snapshot }, place) => ({ kind: 'tile', tile: snapshot.descriptor, place }) as const,
  );
  const fits = (own: ScanKernel) =>
    fitsKernel(own, extentsOf(tiles), sampledValues(own, tiles, memory.slabs));
  if (kernel && !(isWorthIt && fits(kernel))) sent.push(...grouped.splice(0));
  return [
    { part, hot: grouped, isSent: false },
    { part, hot: sent, isSent: true },
  ]
    .filter(({ hot }) => hot.length > 0)
    .map(({ hot, isSent }) => {
      const sources = hot.map(({ source, snapshot }, place) => {
        const tile = { kind: 'tile', tile: snapshot.descriptor, place } as const;
        return isSent ? { ...tile, sent: source.columns } : tile;
      });
      const snapshots = hot.map(({ snapshot }) => snapshot);
      return { part: { ...part, sources }, snapshots, cells: cellsOf(hot), isSent };
    });
}

function generationsOf({ sources }: Fragment): readonly GenerationSource[] {
  return sources.flatMap((source) => (source.kind === 'generation' ? source : []));
}

function cellsOf(hot: readonly OpenGeneration[]): number {
  return sumOf(
    hot,
    ({ source, snapshot }) => snapshot.statistics.rows * (2 + source.columns.length),
  );
}

function bytesOf(parts: readonly OpenPart[]): number {
  const snapshots = parts.flatMap((part) => part.snapshots);
  return sumOf(snapshots, ({ statistics }) => statistics.bytes);
}

function releaseAll(snapshots: readonly TileSnapshot[]): void {
  for (const snapshot of snapshots) snapshot.release();
}
