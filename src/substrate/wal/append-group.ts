/**
 * One group commit: entries that are written and synced together, in their on-disk encoding.
 *
 * Entries are encoded on arrival into pooled chunks of CHUNK_BYTES, so a group takes one writev of
 * a few buffers, however many entries it has.
 */
import type { LogIndex } from '../../base/brand.ts';
import { LOG_BYTES_PER_TURN, LOG_GROUP_BYTES_MAX } from '../../base/limits/substrate.ts';
import { nextTurn } from '../../host/timers.ts';
import { encodeEntry, entryBytes } from './log-format.ts';

/** Writes of one megabyte reach the disk's full speed. */
const CHUNK_BYTES = 1024 * 1024;
/** Enough for two groups: one that is being written, and one that is being filled. */
const POOL_CHUNKS_MAX = (2 * LOG_GROUP_BYTES_MAX) / CHUNK_BYTES;

interface Chunk {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  used: number;
}

export class ChunkPool {
  readonly #free: Chunk[] = [];

  take(bytesMin: number): Chunk {
    const size = Math.max(CHUNK_BYTES, bytesMin);
    const free = size === CHUNK_BYTES ? this.#free.pop() : undefined;
    if (free !== undefined) return free;
    const bytes = Buffer.allocUnsafeSlow(size);
    return { bytes, view: new DataView(bytes.buffer), used: 0 };
  }

  giveBack(chunks: readonly Chunk[]): void {
    for (const chunk of chunks) {
      if (chunk.bytes.length !== CHUNK_BYTES || this.#free.length >= POOL_CHUNKS_MAX) continue;
      chunk.used = 0;
      this.#free.push(chunk);
    }
  }
}

interface Waiter {
  readonly index: LogIndex;
  readonly bytes: number;
  readonly resolve: (index: LogIndex) => void;
  readonly reject: (error: Error) => void;
}

export interface GroupOrigin {
  readonly first: LogIndex;
  /**
   * The group's first index as recorded in its entries: `first`, or 0 if this group does not imply
   * that earlier ones are durable.
   */
  readonly groupFirst: number;
  readonly epoch: number;
  readonly salt: number;
}

export class AppendGroup {
  readonly #origin: GroupOrigin;
  readonly #pool: ChunkPool;
  readonly #chunks: Chunk[] = [];
  readonly #waiters: Waiter[] = [];
  #bytes = 0;

  constructor(origin: GroupOrigin, pool: ChunkPool) {
    this.#origin = origin;
    this.#pool = pool;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get entries(): number {
    return this.#waiters.length;
  }

  /** The index after the last entry. */
  get end(): LogIndex {
    return (this.#origin.first + this.#waiters.length) as LogIndex;
  }

  hasCapacityFor(payload: Uint8Array): boolean {
    return this.#bytes + entryBytes(payload.length) <= LOG_GROUP_BYTES_MAX || this.#bytes === 0;
  }

  add(payload: Uint8Array): Promise<LogIndex> {
    const { groupFirst, epoch, salt } = this.#origin;
    const index = this.end;
    const size = entryBytes(payload.length);
    const chunk = this.#chunkFor(size);
    chunk.used = encodeEntry(chunk, chunk.used, { index, groupFirst, epoch, salt }, payload);
    this.#bytes += size;
    return new Promise((resolve, reject) =>
      this.#waiters.push({ index, bytes: size, resolve, reject }),
    );
  }

  buffers(): Uint8Array[] {
    return this.#chunks.map((chunk) => chunk.bytes.subarray(0, chunk.used));
  }

  /**
   * Resolves the appends in order. Callers then apply many rows, so this yields to the event loop
   * periodically.
   */
  async succeed(): Promise<void> {
    this.#pool.giveBack(this.#chunks);
    let bytesInTurn = 0;
    for (const { index, bytes, resolve } of this.#waiters) {
      if (bytesInTurn + bytes > LOG_BYTES_PER_TURN) {
        bytesInTurn = 0;
        await nextTurn();
      }
      bytesInTurn += bytes;
      resolve(index);
    }
  }

  fail(error: Error): void {
    for (const waiter of this.#waiters) waiter.reject(error);
  }

  #chunkFor(size: number): Chunk {
    const last = this.#chunks.at(-1);
    if (last !== undefined && last.used + size <= last.bytes.length) return last;
    const chunk = this.#pool.take(size);
    this.#chunks.push(chunk);
    return chunk;
  }
}
