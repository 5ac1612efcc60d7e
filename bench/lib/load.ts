/**
 * The load generator: sends prepared requests over keep-alive connections and times each one.
 *
 * It shares the CPUs with the server, so it must be cheap. Requests are serialised before timing
 * starts, and connections are raw sockets that parse just enough to find the end of a response.
 * With node:http, the generator would use more CPU than the server.
 */
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { PreparedRequest } from './signed-requests.ts';

/** Unix timestamps in fractional milliseconds. */
export interface TimedRequest {
  readonly sentMs: number;
  readonly endMs: number;
}

export interface LoadResult {
  readonly seconds: number;
  /** Milliseconds from sending each request until its response is complete. */
  readonly latenciesMs: readonly number[];
  /** The requests in order of completion. */
  readonly requests: readonly TimedRequest[];
}

/**
 * Sends the requests as fast as the connections allow. A 503 response is retried. Any other status
 * except 200 and 204 rejects the promise, because timing errors would be meaningless.
 */
export async function sendAll(
  port: number,
  requests: readonly PreparedRequest[],
  connections: number,
): Promise<LoadResult> {
  const timed: TimedRequest[] = [];
  let next = 0;
  const startMs = performance.now();
  const work = async (): Promise<void> => {
    const connection = await Connection.open(port);
    for (let at = next++; at < requests.length; at = next++) {
      const sentMs = performance.now();
      await sendWithRetries(connection, requests[at] as PreparedRequest);
      timed.push({ sentMs, endMs: performance.now() });
    }
    connection.close();
  };
  await Promise.all(Array.from({ length: connections }, work));
  return resultOf(startMs, timed);
}

/**
 * Like sendAll, for bodies that are generated while earlier ones are in flight. Resolves with the
 * seconds that both have taken.
 */
export async function sendStream(
  port: number,
  bodies: AsyncGenerator<Buffer>,
  requestOf: (body: Buffer) => PreparedRequest,
  connections: number,
): Promise<number> {
  const startMs = performance.now();
  const work = async (): Promise<void> => {
    let connection: Connection | undefined;
    for await (const body of bodies) {
      // Connect lazily, because the server may close an idle connection.
      connection ??= await Connection.open(port);
      await sendWithRetries(connection, requestOf(body));
    }
    connection?.close();
  };
  await Promise.all(Array.from({ length: connections }, work));
  return (performance.now() - startMs) / 1000;
}

const RETRY_MS = 1000;

/** Retries after a 503, as real clients do when the server is overloaded. */
async function sendWithRetries(connection: Connection, request: PreparedRequest): Promise<void> {
  for (;;) {
    try {
      await connection.send(request);
      return;
    } catch (error) {
      if (!String(error).includes('HTTP/1.1 503 ')) throw error;
      await sleep(RETRY_MS);
    }
  }
}

/** `startMs` and the request times come from performance.now(). */
function resultOf(startMs: number, timed: readonly TimedRequest[]): LoadResult {
  const { timeOrigin } = performance;
  return {
    seconds: (performance.now() - startMs) / 1000,
    latenciesMs: timed.map(({ sentMs, endMs }) => endMs - sentMs),
    requests: timed.map(({ sentMs, endMs }) => ({
      sentMs: timeOrigin + sentMs,
      endMs: timeOrigin + endMs,
    })),
  };
}

/** Sends one request over a new connection. */
export async function sendOne(port: number, request: PreparedRequest): Promise<string> {
  const connection = await Connection.open(port);
  try {
    return await connection.send(request);
  } finally {
    connection.close();
  }
}

interface Waiting {
  readonly resolve: (body: string) => void;
  readonly reject: (error: Error) => void;
}

const HEAD_END = '\r\n\r\n';
/** The end of a chunk, followed by the last chunk, whose length of zero may have several digits. */
const LAST_CHUNK = /\r\n0+\r\n\r\n$/;
const LAST_CHUNK_BYTES_MAX = 16;

/** A connection that sends one request at a time. */
export class Connection {
  readonly #socket: Socket;
  #received: Buffer[] = [];
  #bytes = 0;
  /** Total size of the response including headers, once the headers have arrived. */
  #expected = Number.POSITIVE_INFINITY;
  /** Offset of the first chunk in a chunked response. */
  #chunksAt: number | undefined;
  #waiting: Waiting | undefined;

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.setNoDelay(true);
    socket.on('data', (chunk: Buffer) => this.#receive(chunk));
    socket.on('error', (error) => this.#waiting?.reject(error));
    socket.on('close', () => this.#waiting?.reject(new Error('the server closed the connection')));
  }

  static open(port: number): Promise<Connection> {
    return new Promise((resolve, reject) => {
      const socket = connect(port, '127.0.0.1', () => resolve(new Connection(socket)));
      socket.once('error', reject);
    });
  }

  /** Resolves with the response body. */
  send({ head, body }: PreparedRequest): Promise<string> {
    return new Promise((resolve, reject) => {
      if (this.#socket.destroyed) reject(new Error('the server closed the connection'));
      this.#waiting = { resolve, reject };
      this.#socket.cork();
      this.#socket.write(head);
      this.#socket.write(body);
      this.#socket.uncork();
    });
  }

  close(): void {
    this.#socket.destroy();
  }

  #receive(chunk: Buffer): void {
    this.#received.push(chunk);
    this.#bytes += chunk.length;
    if (this.#expected === Number.POSITIVE_INFINITY) this.#readHead();
    if (this.#chunksAt !== undefined && LAST_CHUNK.test(this.#tail())) this.#expected = this.#bytes;
    if (this.#bytes < this.#expected) return;
    const bytes = Buffer.concat(this.#received);
    const text = (
      this.#chunksAt === undefined ? bytes : withoutChunks(bytes, this.#chunksAt)
    ).toString('utf8');
    const waiting = this.#waiting;
    this.#received = [];
    this.#bytes = 0;
    this.#expected = Number.POSITIVE_INFINITY;
    this.#chunksAt = undefined;
    this.#waiting = undefined;
    if (/^HTTP\/1\.1 20[04] /.test(text)) {
      waiting?.resolve(text.slice(text.indexOf(HEAD_END) + HEAD_END.length));
    } else {
      waiting?.reject(new Error(text.slice(0, 1000)));
    }
  }

  #tail(): string {
    if ((this.#received.at(-1)?.length ?? 0) < LAST_CHUNK_BYTES_MAX) {
      this.#received = [Buffer.concat(this.#received)];
    }
    return this.#received.at(-1)?.subarray(-LAST_CHUNK_BYTES_MAX).toString('latin1') ?? '';
  }

  #readHead(): void {
    if (this.#chunksAt !== undefined) return;
    const bytes = this.#received.length === 1 ? this.#received[0]! : Buffer.concat(this.#received);
    const end = bytes.indexOf(HEAD_END);
    if (end < 0) return;
    const head = bytes.toString('latin1', 0, end);
    if (/transfer-encoding: chunked/i.test(head)) {
      this.#chunksAt = end + HEAD_END.length;
      return;
    }
    const isEmpty = head.startsWith('HTTP/1.1 204');
    const length = isEmpty ? 0 : /content-length: (\d+)/i.exec(head)?.[1];
    if (length === undefined) throw new Error('a response without Content-Length');
    this.#expected = end + HEAD_END.length + Number(length);
  }
}

/** Removes the chunk framing from a response whose first chunk starts at offset `at`. */
function withoutChunks(bytes: Buffer, at: number): Buffer {
  const chunks = [bytes.subarray(0, at)];
  for (;;) {
    const lineEnd = bytes.indexOf('\r\n', at);
    const length = Number.parseInt(bytes.toString('latin1', at, lineEnd), 16);
    if (!(length > 0)) return Buffer.concat(chunks);
    chunks.push(bytes.subarray(lineEnd + 2, lineEnd + 2 + length));
    at = lineEnd + 2 + length + 2;
  }
}
