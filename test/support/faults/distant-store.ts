/** A proxy that makes an S3-compatible store as slow as one in a cloud, and records the reads. */
import { once } from 'node:events';
import { Agent, createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout } from 'node:timers/promises';
import type { S3Account } from '../servers/s3-server.ts';

/** A GET of a Parquet file. */
export interface StoreRead {
  readonly path: string;
  readonly startMs: number;
  /** Undefined until the response is sent. */
  endMs?: number;
  bytes: number;
}

/** What the proxy does with a read: it waits so much longer, or answers with an error page. */
export type Disturbance = { readonly extraMs: number } | { readonly status: number };

export class DistantStore {
  reads: StoreRead[] = [];
  /** The time until the first byte of a read. */
  latencyMs = 30;
  /** The speed of one connection. */
  bytesPerMs = 80_000;
  /**
   * Whether reads are answered together, once no further one has come for `latencyMs`. The number
   * of round trips then does not depend on how evenly a busy machine serves them.
   */
  isInLockstep = false;
  disturb: ((read: StoreRead) => Disturbance | undefined) | undefined;
  /** The reads whose bytes the store has not sent yet. */
  #forwarded = 0;
  #step: Promise<void> | undefined;
  readonly #store: S3Account;
  readonly #agent = new Agent({ keepAlive: true });
  readonly #server = createServer({ keepAliveTimeout: 60_000 }, (incoming, response) => {
    this.#serve(incoming, response).catch(() => response.destroy());
  });

  private constructor(store: S3Account) {
    this.#store = store;
  }

  static async before(store: S3Account): Promise<DistantStore> {
    const proxy = new DistantStore(store);
    await once(proxy.#server.listen({ host: '127.0.0.1', port: 0, backlog: 1024 }), 'listening');
    return proxy;
  }

  /** The account as its clients see it. Disposing it closes the proxy too. */
  get account(): S3Account {
    const { region, credentials } = this.#store;
    return {
      endpoint: `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`,
      region,
      credentials,
      newBucket: (name) => this.#store.newBucket(name),
      dispose: () => {
        this.#server.close().closeAllConnections();
        this.#agent.destroy();
        return this.#store.dispose();
      },
    };
  }

  /** Returns the reads since the last call. */
  take(): readonly StoreRead[] {
    return this.reads.splice(0);
  }

  async #serve(incoming: IncomingMessage, response: ServerResponse): Promise<void> {
    const { method, url: path = '' } = incoming;
    const isRead = method === 'GET' && path.split('?')[0]!.endsWith('.parquet');
    const read: StoreRead = { path: path.split('?')[0]!, startMs: performance.now(), bytes: 0 };
    if (isRead) this.reads.push(read);
    const disturbance = (isRead && this.disturb?.(read)) || { extraMs: 0 };
    if ('status' in disturbance) {
      response.writeHead(disturbance.status).end('<html><body><h1>Bad Gateway<hr></body></html>');
      return;
    }
    if (isRead) this.#forwarded += 1;
    const { answer, body } = await this.#forward(incoming).finally(() => {
      if (isRead) this.#forwarded -= 1;
    });
    if (isRead) {
      const takesMs = this.latencyMs + disturbance.extraMs + body.length / this.bytesPerMs;
      const leftMs = Math.max(0, read.startMs + takesMs - performance.now());
      if (this.isInLockstep) this.#step ??= this.#untilQuiet();
      await (this.#step ?? setTimeout(leftMs, null, { ref: false }));
      if (response.destroyed) return;
      read.bytes = body.length;
      read.endMs = performance.now();
    }
    response.writeHead(answer.statusCode ?? 502, answer.headers).end(body);
  }

  async #forward(incoming: IncomingMessage) {
    const { method, url: path, headers } = incoming;
    const forwarded = request(this.#store.endpoint, { method, path, headers, agent: this.#agent });
    const [answer] = (await once(incoming.pipe(forwarded), 'response')) as [IncomingMessage];
    return { answer, body: Buffer.concat(await answer.toArray()) };
  }

  async #untilQuiet(): Promise<void> {
    for (let seen = -1; this.reads.length !== seen || this.#forwarded > 0;) {
      seen = this.reads.length;
      await setTimeout(this.latencyMs);
    }
    this.#step = undefined;
  }
}

/** Returns the longest sequence of reads in which each began after the one before had ended. */
export function roundTripsOf(reads: readonly StoreRead[]): number {
  let [trips, freeMs] = [0, Number.NEGATIVE_INFINITY];
  const ended = reads.filter(({ endMs }) => endMs !== undefined);
  for (const { startMs, endMs } of ended.sort((a, b) => a.endMs! - b.endMs!)) {
    if (startMs < freeMs) continue;
    trips += 1;
    freeMs = endMs!;
  }
  return trips;
}

export function bytesOf(reads: readonly StoreRead[]): number {
  return reads.reduce((sum, { bytes }) => sum + bytes, 0);
}
