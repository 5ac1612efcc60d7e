/** A cgroup with a memory limit, like a container's, for tests. Requires Linux and root. */
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export interface MemoryGroup {
  /** Moves a process into it. */
  take(pid: number): void;
  /** Whether the OOM killer has killed a process in it. */
  hasKilled(): boolean;
  /** Removes the cgroup, which must have no processes left. */
  remove(): void;
}

/**
 * Returns undefined if this process may not create one: without root, or in a restricted container.
 */
export function newMemoryGroup(limitBytes: number): MemoryGroup | undefined {
  const own = readText('/proc/self/cgroup');
  const v1 = /^\d+:memory:(.*)$/m.exec(own)?.[1];
  const parent =
    v1 === undefined
      ? `/sys/fs/cgroup${/^0::(.*)$/m.exec(own)?.[1] ?? ''}`
      : `/sys/fs/cgroup/memory${v1}`;
  const [limit, events] =
    v1 === undefined
      ? ['memory.max', 'memory.events']
      : ['memory.limit_in_bytes', 'memory.oom_control'];
  const group = join(parent, `tessera-test-${process.pid}-${Date.now()}`);
  try {
    mkdirSync(group);
  } catch {
    return undefined;
  }
  // Version 2 gives a group no controllers while its parent has processes of its own.
  if (!existsSync(join(group, limit))) {
    rmdirSync(group);
    return undefined;
  }
  writeFileSync(join(group, limit), String(limitBytes));
  return {
    take: (pid) => writeFileSync(join(group, 'cgroup.procs'), String(pid)),
    hasKilled: () => !/^oom_kill 0$/m.test(readText(join(group, events))),
    remove: () => rmdirSync(group),
  };
}

function readText(path: string): string {
  return existsSync(path) ? readFileSync(path, 'utf8') : '';
}
