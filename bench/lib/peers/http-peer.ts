/** Base class for the databases that are loaded and queried over HTTP. */

import { Connection, sendStream } from '../load.ts';
import { sendInBatches } from '../send-in-batches.ts';
import type { PreparedRequest } from '../signed-requests.ts';
import type { CpuRow } from '../tsbs/cpu-data.ts';
import { batches, lineOf } from '../tsbs/formats.ts';
import type { Query } from '../tsbs/queries.ts';
import type { ResultDigest, System, TimedDigest } from '../tsbs/system.ts';
import { freePort, type PeerProcess } from './process.ts';

const LINES = 10_000;
const CONNECTIONS = 2;

export abstract class HttpPeer implements System {
  abstract readonly name: string;
  abstract readonly version: string;
  /** URL path of the line protocol endpoint. */
  protected abstract readonly writePath: string;
  #peer: PeerProcess | undefined;
  #connection: Connection | undefined;
  #port = 0;

  /** Starts the server on this port. */
  protected abstract launch(port: number): Promise<PeerProcess>;
  /** Returns the URL path and query string for a query. */
  protected abstract pathOf(query: Query): string;
  protected abstract digestOf(body: unknown, query: Query): ResultDigest;
  abstract settle(): Promise<void>;
  abstract diskBytes(): Promise<number>;

  async start(): Promise<void> {
    this.#port = await freePort();
    this.#peer = await this.launch(this.#port);
  }

  load(rows: Iterable<CpuRow>): Promise<number> {
    return sendInBatches(this.#port, this.#writes(rows), CONNECTIONS);
  }

  streamLines(bodies: AsyncGenerator<Buffer>): Promise<number> {
    return sendStream(this.#port, bodies, (body) => this.#write(body), CONNECTIONS);
  }

  *#writes(rows: Iterable<CpuRow>): Generator<PreparedRequest> {
    for (const lines of batches(rows, { count: LINES, write: lineOf, separator: '' })) {
      yield this.#write(Buffer.from(lines));
    }
  }

  #write(body: Buffer): PreparedRequest {
    const head = `POST ${this.writePath} HTTP/1.1\r\nhost: 127.0.0.1\r\ncontent-length: ${body.length}\r\n\r\n`;
    return { head: Buffer.from(head), body };
  }

  get http(): NonNullable<System['http']> {
    return { port: this.#port, request: (query) => get(this.pathOf(query)) };
  }

  async execute(query: Query): Promise<TimedDigest> {
    const { ms, body } = await this.timedGet(this.pathOf(query));
    return { ms, digest: this.digestOf(body, query) };
  }

  protected async timedGet(path: string): Promise<{ ms: number; body: unknown }> {
    const request = get(path);
    // Connect lazily, because the server may close an idle connection.
    this.#connection ??= await Connection.open(this.#port);
    const startMs = performance.now();
    const body: unknown = JSON.parse(await this.#connection.send(request));
    return { ms: performance.now() - startMs, body };
  }

  get pid(): number {
    return this.#peer?.pid ?? 0;
  }

  cpuSeconds(): number {
    return this.#peer?.cpuSeconds() ?? 0;
  }

  async stop(): Promise<void> {
    this.#connection?.close();
    this.#connection = undefined;
    await this.#peer?.stop();
  }
}

function get(path: string): PreparedRequest {
  return {
    head: Buffer.from(`GET ${path} HTTP/1.1\r\nhost: 127.0.0.1\r\n\r\n`),
    body: Buffer.alloc(0),
  };
}
