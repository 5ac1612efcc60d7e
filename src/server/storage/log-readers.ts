/**
 * Reads the WALs of other members incrementally. A reader stays open between calls, because only
 * later entries reveal that a server has given it wrong ones.
 */
import type { LogIndex } from '../../base/brand.ts';
import {
  type FollowedLogs,
  LogClosed,
  type LogEntry,
  type LogFollower,
} from '../../substrate/wal/api.ts';

interface LogReader {
  readonly follower: LogFollower;
  readonly entries: AsyncIterator<LogEntry>;
  next: LogIndex;
}

export class LogReaders {
  readonly #logs: Pick<FollowedLogs, 'follow'>;
  readonly #readers = new Map<string, LogReader>();
  #isClosed = false;

  constructor(logs: Pick<FollowedLogs, 'follow'>) {
    this.#logs = logs;
  }

  /** Yields the entries starting at `from`, and waits for more at the end of the log. */
  async *read(log: string, from: LogIndex): AsyncGenerator<LogEntry> {
    const reader = await this.#readerAt(log, from);
    for (;;) {
      const { value, done } = await reader.entries.next().catch(async (error: unknown) => {
        await this.#end(log);
        throw error;
      });
      if (done === true) return;
      reader.next = (value.index + 1) as LogIndex;
      yield value;
    }
  }

  /** A read that begins later throws LogClosed. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const log of [...this.#readers.keys()]) await this.#end(log);
  }

  async #readerAt(log: string, from: LogIndex): Promise<LogReader> {
    const open = this.#readers.get(log);
    if (open?.next === from) return open;
    const follower = await this.#logs.follow(log);
    if (this.#isClosed) {
      await follower.close();
      throw new LogClosed(`the reader of ${log} is closed`);
    }
    const reader = {
      follower,
      entries: follower.entries(from)[Symbol.asyncIterator](),
      next: from,
    };
    // This looks again, because another read may have opened a reader meanwhile.
    const replaced = this.#readers.get(log);
    this.#readers.set(log, reader);
    await replaced?.follower.close();
    return reader;
  }

  async #end(log: string): Promise<void> {
    const reader = this.#readers.get(log);
    this.#readers.delete(log);
    await reader?.follower.close();
  }
}
