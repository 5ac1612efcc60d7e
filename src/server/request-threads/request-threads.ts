/**
 * The pool of request threads. The main thread accepts every connection, and gives most of them to
 * the thread that has the fewest. A connection stays in its thread until it is closed.
 *
 * Threads start when they get their first connection, so a server with few clients has none. A
 * thread that crashes takes only its own connections with it, and is started again later.
 */
import type { Socket } from 'node:net';
import { availableParallelism } from 'node:os';
import {
  CONNECTION_BURST_MS,
  CONNECTIONS_IN_TRANSIT_MAX,
  CONNECTIONS_WITHOUT_THREADS,
  EXCESS_CONNECTIONS_IN_TRANSIT_MAX,
  QUIET_CONNECTIONS_WITHOUT_THREADS,
  REQUEST_THREAD_RESTART_MS,
} from '../../base/limits/requests.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { ManualClock, systemClock } from '../../host/clock.ts';
import type { Config } from '../../host/config/config.ts';
import { requestThreadCount } from '../../host/config/memory-plan.ts';
import { seriesCaches } from '../../host/memory/series-cache-limits.ts';
import { sumSamples, withoutGauges } from '../../host/metrics/metric-samples.ts';
import { addSampleSource } from '../../host/metrics/metrics.ts';
import { canPostSockets } from '../../host/threads/thread-messages.ts';
import type { KeyPair } from '../../host/tls/certificate.ts';
import type { ServingThreads } from '../../http/api-server.ts';
import { decodedWritesCounter } from '../../http/metrics.ts';
import type { ServerDeps } from '../deps.ts';
import { RunningThread, type ThreadDeps } from './running-thread.ts';

/** The most request threads that a server with these settings starts. */
export function requestThreadsOf({ requestThreads, processBytesMax }: Config): number {
  if (!canPostSockets()) return 0;
  return requestThreadCount(requestThreads, processBytesMax, availableParallelism());
}

type PoolDeps = Pick<ServerDeps, 'config' | 'clock' | 'certificates' | 'registry' | 'logger'>;

export class RequestThreads implements ServingThreads {
  readonly #context: PoolDeps;
  readonly #module: URL;
  readonly #threadsMax: number;
  readonly #threads = new Set<RunningThread>();
  /** Undefined until the server is ready. */
  #deps: ThreadDeps | undefined;
  /** No thread is started before this time. */
  #startsFromMs = 0;
  /** When the previous connection arrived. */
  #offeredMs = Number.NEGATIVE_INFINITY;
  /** The counters of threads that have ended. */
  #pastMetrics = '';

  /** `module` is the entry point of a thread. */
  constructor(context: PoolDeps, module = new URL('./request-thread.js', import.meta.url)) {
    const { config, certificates, registry, logger } = context;
    this.#context = context;
    this.#module = module;
    this.#threadsMax = requestThreadsOf(config);
    if (config.requestThreads !== 0 && !canPostSockets()) {
      logger.info(
        'this version of Node.js cannot run request threads; one thread serves all requests',
      );
    }
    decodedWritesCounter(registry);
    addSampleSource(registry, () => this.#metrics());
    certificates.own?.onRenewal((renewed) => {
      const keyPair = keyPairOf(renewed);
      for (const thread of this.#threads) thread.send({ kind: 'key-pair', keyPair });
    });
  }

  get connections(): number {
    return sumOf([...this.#threads], ({ connections }) => connections);
  }

  /** Until this is called, the main thread keeps all connections. */
  open(deps: ThreadDeps): void {
    this.#deps = deps;
  }

  offer(socket: Socket, { own, isOverLimit }: { own: number; isOverLimit: boolean }): boolean {
    const thread = isOverLimit ? this.#fullest(own) : this.#emptiest(own);
    const inTransitMax = isOverLimit
      ? EXCESS_CONNECTIONS_IN_TRANSIT_MAX
      : CONNECTIONS_IN_TRANSIT_MAX;
    if (thread === undefined || thread.connectionsInTransit >= inTransitMax) return false;
    try {
      thread.give(socket, isOverLimit);
      return true;
    } catch (err) {
      this.#context.logger.debug({ err }, 'a connection stays in the main thread');
      return false;
    }
  }

  async drain(): Promise<void> {
    await Promise.all([...this.#threads].map((thread) => thread.drain()));
  }

  abort(): void {
    for (const thread of this.#threads) thread.terminate();
  }

  /** Returns undefined if the main thread has the most connections. */
  #fullest(own: number): RunningThread | undefined {
    const [most] = [...this.#threads].sort((a, b) => b.connections - a.connections);
    return most !== undefined && most.connections > own ? most : undefined;
  }

  /** Returns undefined if it is the main thread's turn. It answers a few clients fastest. */
  #emptiest(own: number): RunningThread | undefined {
    const nowMs = systemClock.elapsedMs();
    const isBurst = nowMs - this.#offeredMs < CONNECTION_BURST_MS;
    this.#offeredMs = nowMs;
    const ownMin = isBurst ? CONNECTIONS_WITHOUT_THREADS : QUIET_CONNECTIONS_WITHOUT_THREADS;
    if (own < ownMin) return undefined;
    const [least] = [...this.#threads].sort((a, b) => a.connections - b.connections);
    const thread = least?.connections === 0 ? least : (this.#start() ?? least);
    // The main thread also does the serial work of all threads, so it gets a smaller share.
    const isMainEmptier = own * (this.#threads.size + 1) <= (thread?.connections ?? 0);
    return isMainEmptier ? undefined : thread;
  }

  /** Returns undefined if no further thread may be started now. */
  #start(): RunningThread | undefined {
    const { config, certificates, clock, logger } = this.#context;
    if (this.#deps === undefined || this.#threads.size >= this.#threadsMax) return undefined;
    if (systemClock.elapsedMs() < this.#startsFromMs) return undefined;
    const settings = {
      verifies: config.auth !== 'none',
      defaultRegion: config.region,
      keyPair: certificates.own && keyPairOf(certificates.own.current()),
      cacheBytesMax: seriesCaches.limitBytes,
      manualClock: clock instanceof ManualClock ? clock.memory : undefined,
      logsDebug: logger.isLevelEnabled('debug'),
    };
    const thread = new RunningThread(this.#deps, settings, this.#module);
    this.#threads.add(thread);
    void thread.ended.then(() => {
      this.#threads.delete(thread);
      this.#startsFromMs = systemClock.elapsedMs() + REQUEST_THREAD_RESTART_MS;
      if (thread.metrics === '') return;
      this.#pastMetrics = sumSamples(withoutGauges(thread.metrics), [this.#pastMetrics]);
    });
    return thread;
  }

  async #metrics(): Promise<readonly string[]> {
    await Promise.all([...this.#threads].map((thread) => thread.scrape()));
    return [this.#pastMetrics, ...[...this.#threads].map(({ metrics }) => metrics)];
  }
}

function keyPairOf({ cert, key }: KeyPair): KeyPair {
  return { cert, key };
}
