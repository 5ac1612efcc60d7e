/** A guarded log in memory to which several writers append, like the processes of a cluster. */
import { EventEmitter, once } from 'node:events';
import type { LogIndex } from '../../../src/base/brand.ts';
import type { GuardedLog } from '../../../src/substrate/metadata/api.ts';
import { type LogEntry, LogTrimmed } from '../../../src/substrate/wal/api.ts';

const turn = () => new Promise<void>((resolve) => setImmediate(resolve));

/** Returns a function that opens the log for one more writer. */
export function newSharedLog(): () => Promise<GuardedLog> {
  const entries: LogEntry[] = [];
  const changes = new EventEmitter().setMaxListeners(0);
  let first = 0 as LogIndex;
  const entryAt = (index: number): LogEntry => {
    if (index < first) throw new LogTrimmed(`the log begins with entry ${first}`);
    return entries[index]!;
  };
  return async () => {
    let open = true;
    return {
      get first() {
        return first;
      },
      async appendAt(expected, payload) {
        await turn();
        if (expected !== entries.length) return 'conflict';
        entries.push({ index: expected, payload });
        changes.emit('change');
        await turn();
        return 'appended';
      },
      async *read(from) {
        const until = entries.length;
        for (let index = from as number; index < until; index++) yield entryAt(index);
      },
      catchUp: turn,
      async *follow() {
        for (let seen = 0; open; await turn()) {
          if (entries.length === seen) {
            await once(changes, 'change');
            continue;
          }
          seen = entries.length;
          yield seen;
        }
      },
      async trim(upTo) {
        first = Math.max(first, upTo) as LogIndex;
      },
      async close() {
        open = false;
        changes.emit('change');
      },
    };
  };
}
