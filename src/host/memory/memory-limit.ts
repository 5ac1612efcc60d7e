/**
 * Finds the memory that this process may use: that of the machine, or less if a control group, such
 * as that of a container or a service, has a smaller limit.
 *
 *   /proc/self/cgroup   0::/a/b           ──► /sys/fs/cgroup/a/b/memory.max, /a/…, /…        (v2)
 *                       4:memory:/a/b     ──► /sys/fs/cgroup/memory/a/b/memory.limit_in_bytes, …
 *
 * Groups are nested, and each one limits everything in it, so the smallest limit up to the root
 * counts. In a container the path may be one of the host, which does not exist there; then the
 * remaining part of the path leads to the container's own group. Node reports only the limit of the
 * process's own group.
 */
import { readFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { dirname, join } from 'node:path';

/** Reads a file; undefined when that is not possible. */
type ReadText = (path: string) => string | undefined;

interface Hierarchy {
  readonly root: string;
  readonly file: string;
}

const V1: Hierarchy = { root: '/sys/fs/cgroup/memory', file: 'memory.limit_in_bytes' };
const V2: readonly Hierarchy[] = [
  { root: '/sys/fs/cgroup', file: 'memory.max' },
  { root: '/sys/fs/cgroup/unified', file: 'memory.max' },
];

/** Bytes of memory for this process and everything else in its container. */
export function machineMemory(): number {
  return Math.min(totalmem(), cgroupLimit(readText) ?? Number.POSITIVE_INFINITY);
}

/** The smallest limit of the groups that contain the process; undefined when none has a limit. */
export function cgroupLimit(read: ReadText): number | undefined {
  const limits = (read('/proc/self/cgroup') ?? '').split('\n').flatMap((line) => {
    const [, controllers, path] = /^\d+:([^:]*):(\/.*)$/.exec(line) ?? [];
    if (controllers === undefined || path === undefined) return [];
    const hierarchies =
      controllers === '' ? V2 : controllers.split(',').includes('memory') ? [V1] : [];
    return hierarchies.flatMap((hierarchy) => limitsUpwards(hierarchy, path, read));
  });
  return limits.length === 0 ? undefined : Math.min(...limits);
}

function limitsUpwards({ root, file }: Hierarchy, path: string, read: ReadText): number[] {
  const limits: number[] = [];
  for (let group = path; ; group = dirname(group)) {
    // Version 2 says 'max' when there is no limit, and version 1 a number that exceeds any machine.
    const limit = Number(read(join(root, group, file)) ?? Number.NaN);
    if (limit > 0) limits.push(limit);
    if (group === '/') return limits;
  }
}

function readText(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    // Other systems than Linux lack these files, and containers may lack some of them.
    if (error instanceof Error && 'code' in error) return undefined;
    throw error;
  }
}
