/**
 * Lowers the priority of CPU-bound threads, so that the main thread can acknowledge writes and
 * serve small queries. It only matters when all cores are busy. DuckDB statements run in the libuv
 * thread pool, whose priority is unchanged.
 */
import { getPriority, setPriority } from 'node:os';

/**
 * When two threads share a processor, one with this priority gets a third of it, and one with
 * priority 0 the rest.
 */
const NICE = 5;

/** Call this in the thread before it starts other threads, which inherit the priority. */
export function giveWay(): void {
  // On other systems this would change the priority of the whole process.
  if (process.platform !== 'linux') return;
  // A server that was started with a lower priority has no permission to raise it.
  if (getPriority() < NICE) setPriority(0, NICE);
}
