/**
 * Runs *fragments*, the parts of a query below an exchange, in this process. They come from local
 * statements and from other processes (send-fragments.ts). This file opens their sources, which may
 * be generations (the hot rows of a tile), Parquet objects or tiles, and dispatches them to the
 * query worker threads.
 *
 *     generations ─► wait for the WAL ─► snapshots, all taken synchronously ─┐
 *     objects ─► find them in a cache, or else fetch the needed parts ───────┼─► groups, or rows
 *     tiles that the statement has already opened ───────────────────────────┘
 *
 * A fragment takes no worker until its first files have arrived.
 *
 * Hot rows are aggregated for other processes only if there are many and no other source can hold
 * versions of them. Otherwise the raw rows are sent.
 *
 * Each worker reads one fragment at a time. A request can queue at most as many fragments as there
 * are workers, so statements are interleaved fairly, and so are accounts (semaphore.ts).
 */

import { assertDefined } from '../../base/assert.ts';
import type { ShardId } from '../../base/brand.ts';
import { allEnded } from '../../base/concurrency/all-ended.ts';
import { Semaphore } from '../../base/concurrency/semaphore.ts';
import {
  OWNER_RESPONSE_MS_MAX,
  REMOTE_ROWS_BYTES_MAX,
  SUBPLANS_RUNNING_MAX,
} from '../../base/limits/cluster.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { type Catalog, insertsInto } from '../../catalog/api.ts';
import type { Clock } from '../../host/clock.ts';
import { abortAfter, nextTurn, type Timers } from '../../host/timers.ts';
import {
  type MagneticStore,
  type PinObject,
  ReadCancelled,
  Requester,
} from '../../magnetic/api.ts';
import type { MemoryStore, TileSnapshot } from '../../memory/api.ts';
import {
  extentsOf,
  type Fragment,
  type FragmentResult,
  type FragmentsRequest,
  type FragmentsResponse,
  fileReadsOf,
  fitsKernel,
  type GenerationSplit,
  hasOverlaps,
  kernelOf,
  RunFailure,
  type ScanKernel,
  type Subtree,
  scanOf,
  splitFragment,
  THRESHOLDS,
  type Thresholds,
  textsParsed,
  withSplits,
} from '../../operators/api.ts';
import type { ObjectCache } from '../cache/object-cache.ts';
import { runFragment } from '../execute/execute.ts';
import { sampledValues } from '../execute/sampled-values.ts';
import type { FragmentRunnerMetrics } from '../metrics.ts';
import { TileDictionaries } from '../read/tile-dictionaries.ts';
import { FragmentFiles } from './fragment-files.ts';
import { LocalSplits } from './local-splits.ts';
import { withParquetScans } from './parquet-scans.ts';

/**
 * Reads a fragment with open sources in a worker thread. The promise settles only once the sources
 * are no longer being read, even on failure. It resolves with undefined if there are too many
 * groups. With `pinObject`, the thread pins each file when it reads it.
 */
export type ReadInThread = (
  fragment: Subtree,
  signal: AbortSignal,
  pinObject?: PinObject,
) => Promise<FragmentResult | undefined>;

export interface FragmentRunnerOptions {
  readonly memory: MemoryStore;
  readonly magnetic: MagneticStore;
  readonly objectCache: ObjectCache;
  readonly read: ReadInThread;
  /** The number of worker threads. */
  readonly threads: number;
  /** How many threads an account may use at once; all of them by default. */
  readonly threadsOf?: (account: string) => number;
  readonly timers: Timers;
  readonly clock: Pick<Clock, 'elapsedMs'>;
  readonly metrics: FragmentRunnerMetrics;
  /** The default is THRESHOLDS. */
  readonly thresholds?: Thresholds;
  /** Absent if the process holds no hot rows. */
  readonly hot?: {
    readonly catalog: Pick<Catalog, 'state' | 'position' | 'commitsSince' | 'catchUp'>;
    readonly isHeld: (shard: ShardId) => boolean;
  };
}

interface OpenGeneration {
  readonly source: GenerationSplit;
  readonly snapshot: TileSnapshot;
}

/** Open generations of a fragment, which are either all aggregated or all sent as raw rows. */
interface OpenFragment {
  readonly fragment: Fragment;
  readonly snapshots: readonly TileSnapshot[];
  readonly cells: number;
  readonly isSent: boolean;
}

/** State shared by all reads of one request. */
interface RequestContext {
  readonly account: string | undefined;
  readonly signal: AbortSignal;
  /** Limits the fragments of this request that are running or waiting for a worker. */
  readonly permits: Semaphore;
  readonly files: FragmentFiles;
}

export class FragmentRunner {
  readonly #options: FragmentRunnerOptions;
  readonly #threads: Semaphore;
  readonly #subplans = new Semaphore(SUBPLANS_RUNNING_MAX);

  constructor(options: FragmentRunnerOptions) {
    this.#options = options;
    const { threads, threadsOf: maxOf } = options;
    this.#threads = new Semaphore(threads, maxOf && { maxOf });
  }

  /**
   * Throws if this process cannot read the fragments; another process may be able to. The promise
   * settles once all reads have stopped.
   */
  async run(request: FragmentsRequest, signal: AbortSignal): Promise<FragmentsResponse> {
    const state = await this.#stateOf(request, signal);
    if (state !== 'here') return { kind: state };
    const hidden = request.fragments.map((fragment) => uncommittedIn(fragment, this.#options));
    if (hidden.includes(undefined)) return { kind: 'gone' };
    // There is no await between the first snapshot and the last, so they are mutually consistent.
    const hot = request.fragments.map((fragment, at) =>
      openHot(fragment, hidden[at], this.#options),
    );
    const sent = hot.flat().filter(({ isSent }) => isSent);
    if (bytesOf(sent) > REMOTE_ROWS_BYTES_MAX) {
      for (const { snapshots } of hot.flat()) releaseAll(snapshots);
      return { kind: 'too-many' };
    }
    const controller = new AbortController();
    const requester = new Requester('query');
    const reading = {
      account: request.account,
      signal: AbortSignal.any([signal, controller.signal]),
      permits: new Semaphore(this.#options.threads),
      files: new FragmentFiles(this.#options.magnetic, requester),
    };
    let hasGivenUp = false;
    const reads = request.fragments.map(async (fragment, at) => {
      const result = await this.#read(fragment, hot[at] ?? [], reading);
      hasGivenUp ||= result === undefined;
      if (hasGivenUp) controller.abort();
      return result ?? [];
    });
    try {
      const results = (await requester.until(reading.signal, () => Promise.all(reads))).flat();
      const { traffic } = requester;
      if (results[0] && traffic.waitMs > 0) results[0] = { ...results[0], traffic };
      return hasGivenUp ? { kind: 'too-many' } : { kind: 'read', results };
    } catch (error) {
      // Once a fragment has given up, the others are aborted, and their errors are only a result of
      // that.
      const isCaused = hasGivenUp;
      controller.abort();
      requester.cancel();
      await Promise.allSettled(reads);
      if (isCaused) return { kind: 'too-many' };
      if (!(error instanceof RunFailure) || error.kind !== 'user') throw error;
      return { kind: 'refused', text: error.message };
    } finally {
      requester.cancel();
    }
  }

  /**
   * Waits until this process knows all the generations, and has applied their shards' WALs as far
   * as the query requires. Returns `gone` if a generation no longer exists, and `missing` if this
   * process does not hold a shard or lags behind, so that another member should be asked.
   */
  async #stateOf(
    { due, fragments }: FragmentsRequest,
    signal: AbortSignal,
  ): Promise<'here' | 'gone' | 'missing'> {
    const generations = fragments.flatMap(generationsOf);
    if (generations.length === 0) return 'here';
    const { memory, timers, hot } = this.#options;
    const { catalog, isHeld } = assertDefined(hot, 'hot rows');
    const deadline = AbortSignal.any([signal, abortAfter(timers, OWNER_RESPONSE_MS_MAX)]);
    const arrived = await Promise.all(
      [...due].map(([shard, index]) => isHeld(shard) && memory.waitApplied(shard, index, deadline)),
    );
    const areKnown = (): boolean =>
      generations.every(({ generation }) => memory.hasGeneration(generation));
    const isBehind = generations.some(({ asOf }) => asOf && asOf.position > catalog.position);
    if (isBehind || !areKnown()) await catalog.catchUp();
    if (!areKnown()) return 'gone';
    const isHere = arrived.every(Boolean) && [...due.keys()].every(isHeld);
    return isHere && !signal.aborted ? 'here' : 'missing';
  }

  async #read(
    fragment: Subtree,
    hot: readonly OpenFragment[],
    reading: RequestContext,
  ): Promise<FragmentResult | undefined> {
    if (fragment.kind === 'subplan' || fileReadsOf(fragment).length > 0)
      return await this.#readObjects(fragment, reading);
    if (generationsOf(fragment).length === 0) return await this.#inThread(fragment, reading);
    const rows = joined(await Promise.all(hot.map((each) => this.#readHot(each, reading))));
    const slabs = rows?.tiles.flatMap(({ image }) => image?.slabs ?? []) ?? [];
    const sent = [...(rows?.blocks ?? []), ...slabs];
    const bytes = sumOf(sent, ({ byteLength }) => byteLength);
    this.#options.metrics.hotBytes.inc(bytes);
    return rows;
  }

  /** Small inputs are read in this thread, which is faster than dispatching them to a worker. */
  async #readHot(open: OpenFragment, reading: RequestContext): Promise<FragmentResult | undefined> {
    const { fragment, snapshots, cells, isSent } = open;
    const { memory, threads, metrics, thresholds = THRESHOLDS } = this.#options;
    metrics.hotFragments.inc({ kind: isSent ? 'image' : 'groups' }, snapshots.length);
    try {
      if (cells <= thresholds.inPlaceCellsMax && textsParsed(scanOf(fragment).filter) === 0) {
        const { slabs } = memory;
        const thread = { engine: undefined, slabs, dictionaries: new TileDictionaries() };
        return await runFragment(fragment, thread, {
          turn: nextTurn,
          signal: reading.signal,
          readings: [],
        });
      }
      const shares = isSent ? [fragment] : splitFragment(fragment, threads, thresholds);
      const rows = joined(await allEnded(shares.map((share) => this.#inThread(share, reading))));
      if (rows === undefined || shares.length === 1) return rows;
      const tiles = snapshots.map(({ descriptor, statistics }) => {
        return { generation: descriptor.generation, statistics };
      });
      return { ...rows, tiles };
    } finally {
      releaseAll(snapshots);
    }
  }

  /** Runs a fragment in a query worker, once the limits on concurrency allow it. */
  #inThread(
    fragment: Subtree,
    { signal, permits, account }: RequestContext,
    pinObject?: PinObject,
  ): Promise<FragmentResult | undefined> {
    const { clock, metrics } = this.#options;
    // A PromQL task of a local query takes no permit of `#threads`. It yields to other statements
    // in its worker, as the query itself would, so small fragments need not wait for it to end.
    if (fragment.kind === 'subplan' && 'task' in fragment.program && fragment.reader === undefined)
      return permits.run(() => this.#options.read(fragment, signal, pinObject));
    const run = () => {
      const queuedMs = clock.elapsedMs();
      return this.#threads.run(async () => {
        metrics.waited.inc((clock.elapsedMs() - queuedMs) / 1000);
        signal.throwIfAborted();
        return await this.#options.read(fragment, signal, pinObject);
      }, account);
    };
    return permits.run(fragment.kind === 'subplan' ? () => this.#subplans.run(run, account) : run);
  }

  async #readObjects(sent: Subtree, reading: RequestContext): Promise<FragmentResult | undefined> {
    const { signal, files } = reading;
    const { metrics, magnetic } = this.#options;
    signal.throwIfAborted();
    const splits = new LocalSplits(this.#options);
    try {
      const { fragment, pinned, readings } = withParquetScans(await splits.open(sent), magnetic);
      const rows = await files.pinning(pinned, () =>
        files.read(fileReadsOf(fragment), (pinObject) =>
          this.#inThread(fragment, reading, pinObject),
        ),
      );
      splits.requestFromCaches();
      metrics.objectFragments.inc({ outcome: 'finished' });
      return rows?.readings ? { ...rows, readings: [...rows.readings, ...readings] } : rows;
    } catch (error) {
      metrics.objectFragments.inc({ outcome: signal.aborted ? 'cancelled' : 'failed' });
      throw error instanceof ReadCancelled ? new RunFailure('cancelled', 'cancelled') : error;
    } finally {
      splits.release();
    }
  }
}

/** Concatenates results. Returns undefined if any of them had too many groups. */
function joined(all: readonly (FragmentResult | undefined)[]): FragmentResult | undefined {
  const whole = all.filter((rows) => rows !== undefined);
  if (whole.length < all.length) return undefined;
  return {
    blocks: whole.flatMap(({ blocks }) => blocks),
    tiles: whole.flatMap(({ tiles }) => tiles),
    readers: whole.flatMap(({ readers = [] }) => readers),
  };
}

/**
 * Returns the ids of the statements that had not committed at the position of the query's snapshot,
 * whose hot rows must be hidden. Returns undefined if the catalog no longer remembers that
 * position. All generations of a fragment belong to one scan, so the first one is representative.
 */
function uncommittedIn(
  fragment: Subtree,
  { hot }: FragmentRunnerOptions,
): readonly string[] | undefined {
  const asOf = generationsOf(fragment)[0]?.asOf;
  if (asOf === undefined) return [];
  const { catalog } = assertDefined(hot, 'hot rows');
  const ended = catalog.commitsSince(asOf.table, asOf.position)?.ended;
  return ended && [...insertsInto(catalog.state.inserts, asOf.table), ...ended].map(({ id }) => id);
}

/**
 * Takes a snapshot of each generation of a fragment, and separates those that are aggregated here
 * from those whose raw rows are sent. Rows are sent if the fragment is a plain scan, if they may
 * need deduplication, if they are few, or if they would make too many groups.
 */
function openHot(
  fragment: Subtree,
  hiddenLoads: readonly string[] | undefined,
  { memory, thresholds = THRESHOLDS }: FragmentRunnerOptions,
): readonly OpenFragment[] {
  if (fragment.kind === 'subplan') return [];
  const kernel = fragment.kind === 'aggregate' ? kernelOf(fragment) : undefined;
  const sent: OpenGeneration[] = [];
  const grouped: OpenGeneration[] = [];
  for (const source of generationsOf(fragment)) {
    const snapshot = memory.snapshot(source.generation, source.rows, 'all', hiddenLoads);
    const isSent = kernel === undefined || hasOverlaps(snapshot.statistics, source.overlaps);
    (isSent ? sent : grouped).push({ source, snapshot });
  }
  const isWorthIt = cellsOf(grouped) >= thresholds.groupedCellsMin;
  const tiles = grouped.map(
    ({ snapshot }, place) => ({ kind: 'tile', tile: snapshot.descriptor, place }) as const,
  );
  const fits = (own: ScanKernel) =>
    fitsKernel(own, extentsOf(tiles), thresholds, {
      values: sampledValues(own, tiles, memory.slabs),
    });
  if (kernel && !(isWorthIt && fits(kernel))) sent.push(...grouped.splice(0));
  return [
    { fragment, hot: grouped, isSent: false },
    { fragment, hot: sent, isSent: true },
  ]
    .filter(({ hot }) => hot.length > 0)
    .map(({ hot, isSent }) => {
      const sources = hot.map(({ source, snapshot }, place) => {
        const tile = { kind: 'tile', tile: snapshot.descriptor, place } as const;
        return isSent ? { ...tile, sent: source.columns } : tile;
      });
      const snapshots = hot.map(({ snapshot }) => snapshot);
      return { fragment: withSplits(fragment, sources), snapshots, cells: cellsOf(hot), isSent };
    });
}

function generationsOf(fragment: Subtree): readonly GenerationSplit[] {
  return scanOf(fragment).splits.filter((split) => split.kind === 'generation');
}

/** Estimates the work as a number of values: the time, version and measures of each row. */
function cellsOf(hot: readonly OpenGeneration[]): number {
  return sumOf(
    hot,
    ({ source, snapshot }) => snapshot.statistics.rows * (2 + source.columns.length),
  );
}

function bytesOf(parts: readonly OpenFragment[]): number {
  const snapshots = parts.flatMap((fragment) => fragment.snapshots);
  return sumOf(snapshots, ({ statistics }) => statistics.bytes);
}

function releaseAll(snapshots: readonly TileSnapshot[]): void {
  for (const snapshot of snapshots) snapshot.release();
}
