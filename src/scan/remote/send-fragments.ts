/**
 * Has other processes of the cluster read parts of a statement.
 *
 *     part ─► the first process ─ lost? ─► the next ─ … ─► none left ─┬─► objects: read here
 *                                                                     └─► hot rows: ask all again,
 *                                                                         as one takes them over
 *
 * So a query does not fail when a process fails that it has asked. All parts under way are stopped
 * when the statement is cancelled, or when an answer shows that it has to run in another way.
 */
import { sumOf } from '../../base/arithmetic.ts';
import { assertDefined } from '../../base/assert.ts';
import type { ShardId } from '../../base/brand.ts';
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
import type {
  DueRows,
  Fragment,
  FragmentResult,
  FragmentsRequest,
  FragmentsResponse,
} from '../fragment/fragment.ts';
import type { RemoteFragmentMetrics } from '../metrics.ts';
import { byPreference } from '../object-reading.ts';
import { RunFailure } from '../run-failure.ts';

/** The other processes of a cluster, as far as they read rows for this one. */
export interface Others {
  readonly shards: number;
  /**
   * Resolves when the rows that this process holds are new enough for a query that begins now.
   * Throws ServiceUnavailableException if that takes too long.
   */
  pass(): Promise<DueRows>;
  /** Returns whether this process holds the shard's hot rows. */
  isHeld(shard: ShardId): boolean;
  /** Returns the names of the other members that hold the shard's hot rows, the nearest first. */
  holdersOf(shard: ShardId): readonly string[];
  /** Names of the processes that read objects for each other. This one may be among them. */
  readonly readers: readonly string[];
  /** Rejects if the process is gone or cannot read the parts. Another one may be able to. */
  send(name: string, request: FragmentsRequest, signal: AbortSignal): Promise<FragmentsResponse>;
  readHere(request: FragmentsRequest, signal: AbortSignal): Promise<FragmentsResponse>;
}

export interface SendingOptions {
  /** The account whose statement it is. */
  readonly account?: string | undefined;
  readonly others: Others;
  /** How much of each shard's log the hot rows have to contain. */
  readonly due: DueRows;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Pick<Logger, 'warn'>;
  readonly metrics: RemoteFragmentMetrics;
}

export type RemoteFragments =
  /** `rows` has an entry for each part, in the order of the parts. */
  | { readonly kind: 'read'; readonly rows: readonly FragmentResult[] }
  /** These kinds mean the same as in FragmentsResponse. */
  | { readonly kind: 'gone' | 'too-many' };

/** What this process is called if no other one has read a part. */
const HERE = 'this process';

/** Throws RunFailure if the rows show a mistake in the statement, or if it was cancelled. */
export async function sendFragments(
  parts: readonly Fragment[],
  options: SendingOptions,
  signal: AbortSignal,
): Promise<RemoteFragments> {
  const sending = new Sending(options, signal);
  try {
    await sending.send(parts, new Set());
  } catch (error) {
    if (sending.outcome === undefined) throw error;
  } finally {
    sending.stop();
  }
  if (sending.outcome !== undefined) return { kind: sending.outcome };
  return { kind: 'read', rows: parts.map((part) => assertDefined(sending.rows.get(part), 'rows')) };
}

class Sending {
  readonly rows = new Map<Fragment, FragmentResult>();
  /** Why the remaining parts are not wanted any more; undefined as long as they are. */
  outcome: 'gone' | 'too-many' | undefined;
  readonly #options: SendingOptions;
  readonly #ending = new AbortController();
  readonly #signal: AbortSignal;
  readonly #untilMs: number;
  readonly #places = new Map<string, Semaphore>();
  #groupsBytes = 0;

  constructor(options: SendingOptions, signal: AbortSignal) {
    this.#options = options;
    this.#signal = AbortSignal.any([signal, this.#ending.signal]);
    this.#untilMs = options.clock.elapsedMs() + READ_BARRIER_MS_MAX;
  }

  stop(): void {
    this.#ending.abort();
  }

  /** Resolves when `rows` has all parts. The processes in `failed` are not asked. */
  async send(parts: readonly Fragment[], failed: ReadonlySet<string>): Promise<void> {
    const requests: { readonly name: string | undefined; readonly parts: Fragment[] }[] = [];
    for (const part of parts) {
      const isHot = part.sources[0]?.kind === 'generation';
      const name = this.#candidates(part).find((each) => !failed.has(each));
      // One request has all hot rows of a process, so that they are read at one moment.
      const together = isHot ? requests.find((request) => request.name === name) : undefined;
      if (together === undefined) requests.push({ name, parts: [part] });
      else together.parts.push(part);
    }
    await Promise.all(
      requests.map(({ name, parts: own }) =>
        name === undefined ? this.#withoutOthers(own) : this.#ask(name, own, failed),
      ),
    );
  }

  #candidates({ sources }: Fragment): readonly string[] {
    const { others } = this.#options;
    const [first] = sources;
    if (first?.kind === 'generation') return others.holdersOf(first.shard);
    const { file } = assertDefined(first?.kind === 'object' ? first : undefined, 'an object');
    return byPreference(file.key, others.readers);
  }

  async #ask(name: string, parts: readonly Fragment[], failed: ReadonlySet<string>): Promise<void> {
    const { others, metrics, logger } = this.#options;
    const signal = AbortSignal.any([this.#signal]);
    let answer: FragmentsResponse;
    try {
      answer = await this.#placesAt(name).run(async () => {
        this.#signal.throwIfAborted();
        return await others.send(name, this.#requestOf(parts), signal);
      });
    } catch (err) {
      this.#throwIfCancelled();
      logger.warn({ err, process: name }, 'a part of a query is read by another process');
      answer = { kind: 'missing' };
    }
    metrics.parts.inc({ outcome: answer.kind === 'missing' ? 'lost' : 'answered' }, parts.length);
    if (answer.kind === 'missing') await this.send(parts, new Set([...failed, name]));
    else this.#take(parts, answer, name);
  }

  /**
   * Sees to parts that no other process can read now. Objects are read here. Hot rows will soon
   * have another holder, so all members are asked again.
   */
  async #withoutOthers(parts: readonly Fragment[]): Promise<void> {
    const { others, metrics, clock, timers } = this.#options;
    const [first] = parts;
    if (first?.sources[0]?.kind === 'object') {
      metrics.parts.inc({ outcome: 'here' });
      this.#take(parts, await others.readHere(this.#requestOf(parts), this.#signal), HERE);
      return;
    }
    if (clock.elapsedMs() > this.#untilMs) throw nobodyHas(parts);
    await timers.sleep(SHARD_WATCH_MS);
    this.#throwIfCancelled();
    await this.send(parts, new Set());
  }

  #requestOf(parts: readonly Fragment[]): FragmentsRequest {
    const { due, account } = this.#options;
    const shards = new Set(parts.flatMap(shardsOf));
    return {
      parts,
      account,
      due: new Map([...shards].map((shard) => [shard, assertDefined(due.get(shard), 'due')])),
    };
  }

  #take(parts: readonly Fragment[], answer: FragmentsResponse, reader: string): void {
    switch (answer.kind) {
      case 'read':
        for (const [at, part] of parts.entries()) {
          const rows = assertDefined(answer.parts[at], 'the rows of a part');
          this.rows.set(part, { ...rows, readers: [reader] });
          const bytes = sumOf(rows.groups, ({ length }) => length);
          this.#options.metrics.bytes.inc(bytes);
          this.#groupsBytes += bytes;
          const { groupsBytesMax = Number.POSITIVE_INFINITY } = 'kernel' in part ? part : {};
          if (this.#groupsBytes > groupsBytesMax) this.#end('too-many');
        }
        return;
      case 'refused':
        throw new RunFailure('user', answer.text);
      case 'missing':
        throw new RunFailure('internal', 'this process cannot read the part');
      default:
        this.#end(answer.kind);
    }
  }

  #end(outcome: 'gone' | 'too-many'): void {
    this.outcome ??= outcome;
    this.stop();
  }

  #throwIfCancelled(): void {
    if (this.#signal.aborted) throw new RunFailure('cancelled', 'cancelled');
  }

  #placesAt(name: string): Semaphore {
    const places = this.#places.get(name) ?? new Semaphore(FRAGMENTS_PER_PROCESS_MAX);
    this.#places.set(name, places);
    return places;
  }
}

function shardsOf({ sources }: Fragment): readonly ShardId[] {
  return sources.flatMap((source) => (source.kind === 'generation' ? source.shard : []));
}

function nobodyHas(parts: readonly Fragment[]): ServiceError {
  const shards = [...new Set(parts.flatMap(shardsOf))].join(', ');
  const text = `No member has the rows of shard ${shards} now. Retry the query.`;
  return new ServiceError('ServiceUnavailableException', text);
}
