/** The main thread's side of one request thread, from its start to its end. */
import type { Socket } from 'node:net';
import { Worker } from 'node:worker_threads';
import { ThreadCalls, type ThreadCallsDeps } from '../../api/api.ts';
import { THREAD_METRICS_WAIT_MS_MAX } from '../../base/limits/requests.ts';
import type { Logger } from '../../host/logger.ts';
import { AFTER_CALLBACK, batchingSender } from '../../host/threads/message-batches.ts';
import { postSocket } from '../../host/threads/thread-messages.ts';
import { systemTimers, within } from '../../host/timers.ts';
import type { Dispatcher } from '../../http/dispatcher.ts';
import { ForwardedExchanges } from '../../http/threads/forwarded-exchange.ts';
import type { NewConnection, RequestThreadSettings, ToMain, ToThread } from './thread-messages.ts';

export interface ThreadDeps extends ThreadCallsDeps {
  /** Serves the requests that the thread forwards. */
  readonly dispatcher: Dispatcher;
  readonly logger: Logger;
}

export class RunningThread {
  /** Resolves when the thread has ended, by a crash or after `drain()`. */
  readonly ended: Promise<void>;
  /** The metrics that the thread reported last. */
  metrics = '';
  readonly send: (message: ToThread, memory?: readonly Uint8Array[]) => void;
  readonly #worker: Worker;
  readonly #logger: Logger;
  readonly #calls: ThreadCalls;
  readonly #exchanges: ForwardedExchanges;
  #given = 0;
  #reported = { received: 0, closed: 0 };
  /** The scrapes that wait for the thread, oldest first. */
  readonly #scrapes: (() => void)[] = [];

  constructor(deps: ThreadDeps, settings: RequestThreadSettings, module: URL) {
    const { dispatcher, logger } = deps;
    this.#logger = logger;
    this.#worker = new Worker(module, { workerData: settings, name: 'request' });
    this.send = batchingSender(this.#worker, AFTER_CALLBACK);
    this.#calls = new ThreadCalls(deps, this.send);
    this.#exchanges = new ForwardedExchanges(dispatcher, this.send);
    this.#worker.on('message', (batch: ToMain[]) => {
      for (const message of batch) this.#receive(message);
    });
    this.#worker.on('error', (err) => logger.error({ err }, 'a request thread failed'));
    this.ended = new Promise<void>((resolve) => this.#worker.on('exit', () => resolve())).then(
      () => {
        this.#calls.close();
        this.#exchanges.closeAll();
        for (const done of this.#scrapes.splice(0)) done();
      },
    );
  }

  /** The open connections, including those that are still on their way to the thread. */
  get connections(): number {
    return this.#given - this.#reported.closed;
  }

  get connectionsInTransit(): number {
    return this.#given - this.#reported.received;
  }

  /** A thread that is still starting serves the connection as soon as it can. */
  give(socket: Socket, isOverLimit: boolean): void {
    postSocket<NewConnection>(this.#worker, { socket, isOverLimit });
    this.#given += 1;
  }

  /** Brings `metrics` up to date, unless the thread is too busy to answer. */
  scrape(): Promise<void> {
    const answered = new Promise<void>((resolve) => this.#scrapes.push(resolve));
    this.send({ kind: 'scrape' });
    return within(systemTimers, { limitMs: THREAD_METRICS_WAIT_MS_MAX, late: () => {} }, answered);
  }

  /** Resolves when the thread has closed its connections, and has ended. */
  drain(): Promise<void> {
    this.send({ kind: 'drain' });
    return this.ended;
  }

  /** Ends the thread at once, which closes its connections. */
  terminate(): void {
    void this.#worker.terminate();
  }

  #receive(message: ToMain): void {
    if ('exchange' in message) {
      // The thread forwards the requests of keys that it does not know yet.
      this.#calls.updateKeys();
      this.#exchanges.receive(message);
      return;
    }
    switch (message.kind) {
      case 'connections':
        this.#reported = message;
        return;
      case 'log':
        this.#logger[message.level](message.fields, message.text);
        return;
      case 'metrics':
        this.metrics = message.text;
        this.#scrapes.shift()?.();
        return;
      case 'drained':
        this.terminate();
        return;
      default:
        this.#calls.receive(message);
    }
  }
}
