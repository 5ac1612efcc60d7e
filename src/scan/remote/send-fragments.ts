/**
 * Sends fragments of a statement to other processes of the cluster, with failover.
 *
 *     fragment ─► first process ─ lost? ─► next ─ … ─► none left ─┬─► objects: read locally
 *                                                                 └─► hot rows: retry all members
 *                                                                     until one takes them over
 *
 * A query therefore survives the failure of a remote process. All fragments in flight are cancelled
 * when the statement is cancelled, or when a response shows that it must run in a different way.
 */

import { sumOf } from '../../base/arithmetic.ts';
import { assertDefined } from '../../base/assert.ts';
import type { LogIndex, ShardId } from '../../base/brand.ts';
import { ServiceError } from '../../base/errors.ts';
import {
  FRAGMENTS_PER_PROCESS_MAX,
  READ_BARRIER_MS_MAX,
  SHARD_WATCH_MS,
} from '../../base/limits/cluster.ts';
import { Semaphore } from '../../base/semaphore.ts';
import type { Clock } from '../../host/clock.ts';
import type { Logger } from '../../host/logger.ts';
import type { Timers } from '../../host/timers.ts';
import {
  type DueRows,
  type Fragment,
  type FragmentResult,
  type FragmentsRequest,
  type FragmentsResponse,
  RunFailure,
  scanOf,
} from '../../operators/api.ts';
import type { RemoteFragmentMetrics } from '../metrics.ts';
import { byPreference } from './preferred-readers.ts';

/** The other processes of a cluster, in their role as remote readers for this one. */
export interface RemoteReaders {
  /**
   * The read barrier: resolves when the local rows are fresh enough for a query that begins now.
   * Throws ServiceUnavailableException on timeout.
   */
  pass(): Promise<DueRows>;
  /** Returns a promise if this process must first catch up with the metadata log. */
  untilCurrent?(): Promise<void> | undefined;
  /** Returns whether this process holds the shard's hot rows. */
  isHeld(shard: ShardId): boolean;
  /** Returns the names of the other members that hold the shard's hot rows, the nearest first. */
  holdersOf(shard: ShardId): readonly string[];
  /** Names of the processes that read objects for each other. This one may be among them. */
  readonly readers: readonly string[];
  /** Rejects if the process is gone or cannot read the fragments. Another one may be able to. */
  send(name: string, request: FragmentsRequest, signal: AbortSignal): Promise<FragmentsResponse>;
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

/** The reader name that is reported for a fragment that was read locally. */
const HERE = 'this process';

/** Throws RunFailure if the rows cause a user error, or if the statement was cancelled. */
export async function sendFragments(
  fragments: readonly Fragment[],
  options: SendingOptions,
  signal: AbortSignal,
): Promise<RemoteFragments> {
  const sender = new FragmentSender(options, signal);
  try {
    await sender.send(fragments, new Set());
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
  readonly rows = new Map<Fragment, FragmentResult>();
  /** Why the remaining fragments are no longer needed; undefined while they are. */
  outcome: 'gone' | 'too-many' | undefined;
  readonly #options: SendingOptions;
  readonly #controller = new AbortController();
  readonly #signal: AbortSignal;
  readonly #untilMs: number;
  readonly #permits = new Map<string, Semaphore>();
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
  async send(fragments: readonly Fragment[], failed: ReadonlySet<string>): Promise<void> {
    const requests: { readonly name: string | undefined; readonly fragments: Fragment[] }[] = [];
    for (const fragment of fragments) {
      const isHot = scanOf(fragment).splits[0]?.kind === 'generation';
      const name = this.#candidates(fragment).find((each) => !failed.has(each));
      // All hot rows of a process go in one request, so that they come from one consistent
      // snapshot.
      const together = isHot ? requests.find((request) => request.name === name) : undefined;
      if (together === undefined) requests.push({ name, fragments: [fragment] });
      else together.fragments.push(fragment);
    }
    await Promise.all(
      requests.map(({ name, fragments: own }) =>
        name === undefined ? this.#fallBack(own) : this.#sendTo(name, own, failed),
      ),
    );
  }

  #candidates(fragment: Fragment): readonly string[] {
    const { others } = this.#options;
    const [first] = scanOf(fragment).splits;
    if (first?.kind === 'generation') return others.holdersOf(first.shard);
    const { file } = assertDefined(first?.kind === 'object' ? first : undefined, 'an object');
    return byPreference(file.key, others.readers);
  }

  async #sendTo(
    name: string,
    fragments: readonly Fragment[],
    failed: ReadonlySet<string>,
  ): Promise<void> {
    const { others, metrics, logger } = this.#options;
    const signal = AbortSignal.any([this.#signal]);
    let response: FragmentsResponse;
    try {
      response = await this.#permitsFor(name).run(async () => {
        this.#signal.throwIfAborted();
        return await others.send(name, this.#requestOf(fragments), signal);
      });
    } catch (err) {
      this.#throwIfCancelled();
      logger.warn({ err, process: name }, 'remote fragment failed; retrying on another member');
      response = { kind: 'missing' };
    }
    metrics.parts.inc(
      { outcome: response.kind === 'missing' ? 'lost' : 'answered' },
      fragments.length,
    );
    if (response.kind === 'missing') await this.send(fragments, new Set([...failed, name]));
    else this.#handleResponse(fragments, response, name);
  }

  /**
   * Handles fragments that no other process can read now. Objects are read locally. Hot rows will
   * soon have a new holder, so all members are retried.
   */
  async #fallBack(fragments: readonly Fragment[]): Promise<void> {
    const { others, metrics, clock, timers } = this.#options;
    const [first] = fragments;
    if (first && scanOf(first).splits[0]?.kind === 'object') {
      metrics.parts.inc({ outcome: 'here' });
      this.#handleResponse(
        fragments,
        await others.readHere(this.#requestOf(fragments), this.#signal),
        HERE,
      );
      return;
    }
    if (clock.elapsedMs() > this.#untilMs) throw shardsUnavailable(fragments);
    await timers.sleep(SHARD_WATCH_MS);
    this.#throwIfCancelled();
    await this.send(fragments, new Set());
  }

  #requestOf(fragments: readonly Fragment[]): FragmentsRequest {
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
    fragments: readonly Fragment[],
    response: FragmentsResponse,
    reader: string,
  ): void {
    switch (response.kind) {
      case 'read':
        for (const [at, fragment] of fragments.entries()) {
          const rows = assertDefined(response.results[at], 'the rows of a fragment');
          this.rows.set(fragment, { ...rows, readers: [reader] });
          const bytes = sumOf(rows.groups, ({ length }) => length);
          this.#options.metrics.bytes.inc(bytes);
          this.#groupsBytes += bytes;
          const { groupsBytesMax = Number.POSITIVE_INFINITY } =
            fragment.kind === 'aggregate' ? fragment : {};
          if (this.#groupsBytes > groupsBytesMax) this.#end('too-many');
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

  #permitsFor(name: string): Semaphore {
    const permits = this.#permits.get(name) ?? new Semaphore(FRAGMENTS_PER_PROCESS_MAX);
    this.#permits.set(name, permits);
    return permits;
  }
}

function shardsOf(fragment: Fragment): readonly ShardId[] {
  return scanOf(fragment).splits.flatMap((source) =>
    source.kind === 'generation' ? source.shard : [],
  );
}

function shardsUnavailable(fragments: readonly Fragment[]): ServiceError {
  const shards = [...new Set(fragments.flatMap(shardsOf))].join(', ');
  const text = `No member has the rows of shard ${shards} now. Retry the query.`;
  return new ServiceError('ServiceUnavailableException', text);
}
