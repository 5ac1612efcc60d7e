/**
 * Lowers the priority of CPU-bound threads, so that the main thread can acknowledge writes and
 * serve small queries. It only matters when all cores are busy. DuckDB statements run in the libuv
 * thread pool, whose priority is unchanged.
 */
import { readdirSync } from 'node:fs';
import { getPriority, setPriority } from 'node:os';

/**
 * When two threads share a processor, each step of five leaves the lower one a third of what the
 * other gets. Requests have the value 0, so queries and seals give way to them, and loads to both.
 */
const NICE = { background: 5, load: 10 } as const;

/** Call this in the thread before it starts other threads, which inherit the priority. */
export function giveWay(level: keyof typeof NICE = 'background'): void {
  // On other systems this would change the priority of the whole process.
  if (process.platform === 'linux') lower(0, NICE[level]);
}

/** Gives all threads of a command the priority of a load. */
export function giveWayAsProcess(): void {
  try {
    const isByThread = process.platform === 'linux';
    for (const id of isByThread ? readdirSync('/proc/self/task') : [0])
      lower(Number(id), NICE.load);
  } catch {
    // The command works at any priority, so a thread that has just ended is no failure.
  }
}

function lower(id: number, nice: number): void {
  // A process that was started with a lower priority has no permission to raise it.
  if (getPriority(id) < nice) setPriority(id, nice);
}
