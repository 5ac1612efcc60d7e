/**
 * Number of files and sockets that the process may have open at once (RLIMIT_NOFILE). Node.js
 * raises its own limit to the hard limit when it starts.
 */
import { readFileSync } from 'node:fs';

/** Infinity when there is no limit, or when the system does not provide this file. */
export function descriptorsMax(): number {
  try {
    const limits = readFileSync('/proc/self/limits', 'latin1');
    const soft = /^Max open files +(\d+)/m.exec(limits)?.[1];
    return soft === undefined ? Number.POSITIVE_INFINITY : Number(soft);
  } catch {
    return Number.POSITIVE_INFINITY;
  }
}
