/** Limits a process to a share of one core with a cgroup. Requires Linux and root. */
import { accessSync, constants, existsSync, mkdirSync, rmdirSync, writeFileSync } from 'node:fs';

const PERIOD_US = 100_000;
const IS_V1 = existsSync('/sys/fs/cgroup/cpu/cpu.cfs_quota_us');
const ROOT = IS_V1 ? '/sys/fs/cgroup/cpu' : '/sys/fs/cgroup';

/** Throws if this process may not create a cgroup. */
export function checkCpuLimits(): void {
  accessSync(ROOT, constants.W_OK);
}

/** Returns a function that lifts the limit. Throws if this process may not create a cgroup. */
export function limitCpu(pid: number, share: number): () => void {
  const group = `${ROOT}/tessera-bench-${pid}`;
  mkdirSync(group);
  writeFileSync(`${group}/${IS_V1 ? 'cpu.cfs_quota_us' : 'cpu.max'}`, `${share * PERIOD_US}`);
  writeFileSync(`${group}/cgroup.procs`, `${pid}`);
  return () => {
    writeFileSync(`${ROOT}/cgroup.procs`, `${pid}`);
    rmdirSync(group);
  };
}
