/** Limits a process to a share of one core with a cgroup. Requires Linux and root. */
import { existsSync, mkdirSync, rmdirSync, writeFileSync } from 'node:fs';

const PERIOD_US = 100_000;

/** Returns a function that lifts the limit. Throws if this process may not create a cgroup. */
export function limitCpu(pid: number, share: number): () => void {
  const isV1 = existsSync('/sys/fs/cgroup/cpu/cpu.cfs_quota_us');
  const root = isV1 ? '/sys/fs/cgroup/cpu' : '/sys/fs/cgroup';
  const group = `${root}/tessera-bench-${pid}`;
  mkdirSync(group);
  writeFileSync(`${group}/${isV1 ? 'cpu.cfs_quota_us' : 'cpu.max'}`, `${share * PERIOD_US}`);
  writeFileSync(`${group}/cgroup.procs`, `${pid}`);
  return () => {
    writeFileSync(`${root}/cgroup.procs`, `${pid}`);
    rmdirSync(group);
  };
}
