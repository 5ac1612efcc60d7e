/**
 * Tells which processes exist, as far as this process can see.
 *
 * Process ids are reused. Together with the start time (in clock ticks since the machine's start,
 * from /proc) an id is unique until the next start of the machine, within one process space.
 * `space` identifies both; ids of another space cannot be compared.
 */
import { readFileSync, readlinkSync } from 'node:fs';
import { hostname } from 'node:os';

export interface ProcessIdentity {
  readonly pid: number;
  /** Undefined where the system does not provide the start time. */
  readonly startedAt: string | undefined;
  readonly space: string;
}

/**
 * A process is 'ending' when it was killed but still exists. Large processes take seconds to free
 * their memory.
 */
export type ProcessVerdict = 'alive' | 'ending' | 'dead' | 'unknown';

export interface ProcessTable {
  self(): ProcessIdentity;
  /** The identity of another process in the same space. */
  identify(pid: number): ProcessIdentity;
  verdict(other: ProcessIdentity): ProcessVerdict;
}

export const systemProcesses: ProcessTable = {
  self: () => ownIdentity,
  identify: (pid) => ({ pid, startedAt: entryOf(pid)?.startedAt, space: ownIdentity.space }),
  verdict(other) {
    if (other.space !== ownIdentity.space) return 'unknown';
    if (!exists(other.pid)) return 'dead';
    const entry = entryOf(other.pid);
    // The process may have ended just now.
    if (entry === undefined) return exists(other.pid) ? 'unknown' : 'dead';
    if (other.startedAt === undefined) return 'unknown';
    return entry.startedAt === other.startedAt ? entry.verdict : 'dead';
  },
};

/**
 * PF_EXITING and PF_SIGNALED of the Linux kernel: the process is ending by itself or by a signal.
 */
const ENDING_FLAGS = 0x4 | 0x400;
/** The bit of SIGKILL among pending signals. */
const KILL_BIT = 0x100n;

const ownIdentity: ProcessIdentity = {
  pid: process.pid,
  startedAt: entryOf(process.pid)?.startedAt,
  space: processSpace(),
};

interface ProcessEntry {
  readonly startedAt: string | undefined;
  readonly verdict: ProcessVerdict;
}

/** Undefined where there is no /proc, or when the process has just ended. */
function entryOf(pid: number): ProcessEntry | undefined {
  try {
    return parseStat(readFileSync(`/proc/${pid}/stat`, 'latin1'), () => isKilled(pid));
  } catch {
    return undefined;
  }
}

/**
 * Reads the fields 3 (state), 9 (flags), 20 (threads) and 22 (start); the name before them may
 * contain spaces and parentheses. A process whose parent has not yet waited for it stays in the
 * table as a zombie. It holds no resources, unless some of its threads are still running.
 */
export function parseStat(stat: string, isKilled: () => boolean): ProcessEntry {
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const [state, flags, threads, startedAt] = [fields[0], fields[6], fields[17], fields[19]];
  if (state === 'X' || state === 'x') return { startedAt, verdict: 'dead' };
  if (state === 'Z') return { startedAt, verdict: Number(threads) > 1 ? 'ending' : 'dead' };
  const isEnding = (Number(flags) & ENDING_FLAGS) !== 0 || isKilled();
  return { startedAt, verdict: isEnding ? 'ending' : 'alive' };
}

/** Whether SIGKILL is pending for a process that is busy in the kernel. */
function isKilled(pid: number): boolean {
  const status = readFileSync(`/proc/${pid}/status`, 'latin1');
  const pending = status.matchAll(/^(?:SigPnd|ShdPnd):\s*([0-9a-f]+)$/gm);
  return [...pending].some(([, bits]) => (BigInt(`0x${bits}`) & KILL_BIT) !== 0n);
}

function exists(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    // EPERM means that the process exists and belongs to another user.
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}

function processSpace(): string {
  try {
    const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'latin1').trim();
    return `${boot}/${readlinkSync('/proc/self/ns/pid')}`;
  } catch {
    return hostname(); // This is not Linux.
  }
}
