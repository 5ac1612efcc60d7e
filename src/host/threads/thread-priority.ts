/**
 * Lowers the priority of CPU-bound threads, so that the main thread can acknowledge writes and
 * serve small queries. It only matters when all cores are busy. DuckDB statements run in the libuv
 * thread pool, whose priority is unchanged.
 */
import { existsSync, readdirSync } from 'node:fs';
import { getPriority, setPriority } from 'node:os';

/**
 * The nice values of threads. Those that serve requests have 0. On a shared processor, a thread
 * gets a third of the time of one whose value is smaller by five.
 */
const NICE = { background: 5, load: 10 } as const;
/** Linux has a priority for each thread, and lists the ids of the threads here. */
const THREADS = '/proc/self/task';

/** Call this in the thread before it starts other threads, which inherit the priority. */
export function giveWay(level: keyof typeof NICE = 'background'): void {
  // On other systems this would change the priority of the whole process.
  if (process.platform === 'linux') lower(0, NICE[level]);
}

/** Gives all threads of a command the priority of a load. */
export function giveWayAsProcess(): void {
  const threads = existsSync(THREADS) ? readdirSync(THREADS).map(Number) : [0];
  for (const id of threads) lower(id, NICE.load);
}

function lower(id: number, nice: number): void {
  try {
    // A process that was started with a lower priority has no permission to raise it.
    if (getPriority(id) < nice) setPriority(id, nice);
  } catch {
    // The thread has just ended, or a sandbox forbids the call. Work is correct at any priority.
  }
}
