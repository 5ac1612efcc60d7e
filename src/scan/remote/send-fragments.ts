/**
 * Sends *fragments*, the parts of a statement that can run elsewhere, to other processes of the
 * cluster, and collects their results. fragment-runner.ts is the receiving side. There are two
 * kinds:
 *
 *     over hot rows   Only a member that holds the shard can run it. The nearest is asked first,
 *                     and after a failure the next. If none is left, all are tried again after a
 *                     pause, until one has taken over the shard or the time is up. These come from
 *                     snapshot/take-snapshot.ts.
 *     over objects    Any process can run it, and fragment-schedule.ts chooses which. These come
 *                     from query/execute/service/run-exchanges.ts.
 *
 * A query therefore survives the failure of a remote process. All fragments in flight are cancelled
 * when the statement is cancelled, or when a response shows that it must run in a different way.
 */

import { assertDefined } from '../../base/assert.ts';
import type { LogIndex, ShardId } from '../../base/brand.ts';
import { ServiceError } from '../../base/errors.ts';
import { READ_BARRIER_MS_MAX, SHARD_WATCH_MS } from '../../base/limits/cluster.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import type { Clock } from '../../host/clock.ts';
import type { Logger } from '../../host/logger.ts';
import type { Timers } from '../../host/timers.ts';
import {
  type DueRows,
  type FragmentResult,
  type FragmentsRequest,
  type FragmentsResponse,
  RunFailure,
  type Subtree,
  scanOf,
  sentBytesMaxOf,
} from '../../operators/api.ts';
import type { RemoteFragmentMetrics } from '../metrics.ts';
import { type Assignment, FragmentSchedule, HERE } from './fragment-schedule.ts';

/** The result of the read barrier: `due` has the WAL index of each shard that a query must see. */
export interface PassedBarrier {
  readonly due: DueRows;
  /** Present if some owners have not answered yet. It waits until `due` has these shards. */
  readonly complete?: (shards: () => readonly ShardId[]) => Promise<void>;
}

/** The other processes of a cluster, in their role as remote readers for this one. */
export interface RemoteReaders {
  /**
   * The read barrier: resolves when the local rows are fresh enough for a query that begins now.
   * Throws ServiceUnavailableException on timeout.
   */
  pass(): Promise<PassedBarrier>;
  /** Returns a promise if this process must first catch up with the metadata log. */
  untilCurrent?(): Promise<void> | undefined;
  /** Returns whether this process holds the shard's hot rows. */
  isHeld(shard: ShardId): boolean;
  /** Returns the names of the other members that hold the shard's hot rows, the nearest first. */
  holdersOf(shard: ShardId): readonly string[];
  /** Names of the processes that read objects for each other. This one may be among them. */
  readonly readers: readonly string[];
  /** Whether this process is the only one of `readers`. */
  readonly isAlone?: boolean;
  /** If the readers have the role `worker`, the total size of their object caches. */
  readonly workerCacheBytes?: number | undefined;
  /** Rejects if the process is gone or cannot read the fragments. Another one may be able to. */
  send(name: string, request: FragmentsRequest, signal: AbortSignal): Promise<FragmentsResponse>;
  /** Runs the fragments in this process. */
  readHere(request: FragmentsRequest, signal: AbortSignal): Promise<FragmentsResponse>;
}

export interface SendingOptions {
  /** The account that runs the statement. */
  readonly account?: string | undefined;
  readonly others: RemoteReaders;
  /** The WAL index of each shard that the hot rows must include. */
  readonly due: DueRows;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Pick<Logger, 'warn'>;
  readonly metrics: RemoteFragmentMetrics;
}

export type RemoteFragments =
  /** `rows` has one entry per fragment, in request order. */
  | { readonly kind: 'read'; readonly rows: readonly FragmentResult[] }
  /** These kinds mean the same as in FragmentsResponse. */
  | { readonly kind: 'gone' | 'too-many' };

/** Throws RunFailure if the rows cause a user error, or if the statement was cancelled. */
export async function sendFragments(
  fragments: readonly Subtree[],
  options: SendingOptions,
  signal: AbortSignal,
): Promise<RemoteFragments> {
  const sender = new FragmentSender(options, signal);
  try {
    const isHot = fragments.some((fragment) => shardsOf(fragment).length > 0);
    await (isHot ? sender.sendHot(fragments, new Set()) : sender.sendStored(fragments));
  } catch (error) {
    if (sender.outcome === undefined) throw error;
  } finally {
    sender.stop();
  }
  if (sender.outcome !== undefined) return { kind: sender.outcome };
  return {
    kind: 'read',
    rows: fragments.map((fragment) => assertDefined(sender.rows.get(fragment), 'rows')),
  };
}

class FragmentSender {
  readonly rows = new Map<Subtree, FragmentResult>();
  /** Why the remaining fragments are no longer needed; undefined while they are. */
  outcome: 'gone' | 'too-many' | undefined;
  readonly #options: SendingOptions;
  readonly #controller = new AbortController();
  readonly #signal: AbortSignal;
  readonly #untilMs: number;
  #groupsBytes = 0;

  constructor(options: SendingOptions, signal: AbortSignal) {
    this.#options = options;
    this.#signal = AbortSignal.any([signal, this.#controller.signal]);
    this.#untilMs = options.clock.elapsedMs() + READ_BARRIER_MS_MAX;
  }

  stop(): void {
    this.#controller.abort();
  }

  /** Resolves when `rows` has the results of all fragments. Skips the processes in `failed`. */
  async sendHot(fragments: readonly Subtree[], failed: ReadonlySet<string>): Promise<void> {
    // All hot rows of a process go in one request, so that they come from one consistent snapshot.
    const byHolder = new Map<string | undefined, readonly Subtree[]>();
    for (const fragment of fragments) {
      const holders = this.#options.others.holdersOf(shardsOf(fragment)[0]!);
      const name = holders.find((each) => !failed.has(each));
      byHolder.set(name, [...(byHolder.get(name) ?? []), fragment]);
    }
    await Promise.all(
      [...byHolder].map(async ([name, own]) => {
        if (name === undefined) return await this.#awaitHolder(own);
        const response = await this.#ask(name, own, AbortSignal.any([this.#signal]));
        if (response.kind === 'missing') await this.sendHot(own, new Set([...failed, name]));
        else this.#handleResponse(own, response, name);
      }),
    );
  }

  /**
   * Like sendHot(), for fragments over objects. The schedule is consulted after each response, and
   * periodically so that it can notice overdue fragments.
   */
  sendStored(fragments: readonly Subtree[]): Promise<void> {
    const { others, clock, timers, metrics } = this.#options;
    const schedule = new FragmentSchedule(fragments, others.readers, clock.elapsedMs());
    let stopTimer = (): void => {};
    return new Promise<void>((resolve, reject) => {
      const run = async (assignment: Assignment): Promise<void> => {
        const { fragment, reader, controller } = assignment;
        if (assignment.isHedge) metrics.hedges.inc();
        const signal = AbortSignal.any([this.#signal, controller.signal]);
        const response = await this.#ask(reader, [fragment], signal);
        if (controller.signal.aborted) return;
        if (response.kind === 'missing' && reader !== HERE) schedule.failed(assignment);
        else {
          schedule.answered(assignment, clock.elapsedMs());
          this.#handleResponse([fragment], response, reader);
        }
        advance();
      };
      const advance = (): void => {
        if (schedule.isDone) resolve();
        else if (this.#signal.aborted) reject(new RunFailure('cancelled', 'cancelled'));
        else for (const each of schedule.next(clock.elapsedMs())) run(each).catch(reject);
      };
      stopTimer = timers.every(SHARD_WATCH_MS, advance);
      advance();
    }).finally(() => stopTimer());
  }

  /** Sends one request. The failure of another process is reported as `missing`, not thrown. */
  async #ask(
    name: string,
    fragments: readonly Subtree[],
    signal: AbortSignal,
  ): Promise<FragmentsResponse> {
    const { others, metrics, logger } = this.#options;
    const request = this.#requestOf(fragments);
    let response: FragmentsResponse = { kind: 'missing' };
    try {
      signal.throwIfAborted();
      response = await (name === HERE
        ? others.readHere(request, signal)
        : others.send(name, request, signal));
    } catch (err) {
      this.#throwIfCancelled();
      if (signal.aborted) return response;
      if (name === HERE) throw err;
      logger.warn({ err, process: name }, 'remote fragment failed; retrying on another member');
    }
    const outcome = name === HERE ? 'here' : response.kind === 'missing' ? 'lost' : 'answered';
    metrics.parts.inc({ outcome }, fragments.length);
    return response;
  }

  /** No holder is left to ask. Waits briefly for a failover, and then tries all of them again. */
  async #awaitHolder(fragments: readonly Subtree[]): Promise<void> {
    const { clock, timers } = this.#options;
    if (clock.elapsedMs() > this.#untilMs) throw shardsUnavailable(fragments);
    await timers.sleep(SHARD_WATCH_MS);
    this.#throwIfCancelled();
    await this.sendHot(fragments, new Set());
  }

  #requestOf(fragments: readonly Subtree[]): FragmentsRequest {
    const { due, account } = this.#options;
    const shards = new Set(fragments.flatMap(shardsOf));
    return {
      fragments,
      account,
      // A shard that was added after the read barrier has no rows that the query must see.
      due: new Map([...shards].map((shard) => [shard, due.get(shard) ?? (0 as LogIndex)])),
    };
  }

  #handleResponse(
    fragments: readonly Subtree[],
    response: FragmentsResponse,
    reader: string,
  ): void {
    switch (response.kind) {
      case 'read':
        for (const [at, fragment] of fragments.entries()) {
          const rows = assertDefined(response.results[at], 'the rows of a fragment');
          this.rows.set(fragment, { ...rows, readers: [reader] });
          const bytes = sumOf(rows.blocks, ({ length }) => length);
          this.#options.metrics.bytes.inc(bytes);
          this.#groupsBytes += bytes;
          if (this.#groupsBytes > sentBytesMaxOf(fragment)) this.#end('too-many');
        }
        return;
      case 'refused':
        throw new RunFailure('user', response.text);
      case 'missing':
        throw new RunFailure('internal', 'this process cannot read the fragment');
      default:
        this.#end(response.kind);
    }
  }

  #end(outcome: 'gone' | 'too-many'): void {
    this.outcome ??= outcome;
    this.stop();
  }

  #throwIfCancelled(): void {
    if (this.#signal.aborted) throw new RunFailure('cancelled', 'cancelled');
  }
}

function shardsOf(fragment: Subtree): readonly ShardId[] {
  return scanOf(fragment).splits.flatMap((source) =>
    source.kind === 'generation' ? source.shard : [],
  );
}

function shardsUnavailable(fragments: readonly Subtree[]): ServiceError {
  const shards = [...new Set(fragments.flatMap(shardsOf))].join(', ');
  const text = `No member has the rows of shard ${shards} now. Retry the query.`;
  return new ServiceError('ServiceUnavailableException', text);
}
