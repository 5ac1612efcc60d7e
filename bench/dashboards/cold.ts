/**
 * Measures cold queries. Each is the first query after a restart, with neither the system's data
 * nor its executable in the page cache.
 */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import type { DataScope } from './cpu-data.ts';
import { type AskedKind, resultOf } from './measure.ts';
import { questionKinds } from './questions.ts';
import type { Reply, System } from './system.ts';

export interface ColdRuns {
  readonly scope: DataScope;
  /** Number of queries of each type. Each query requires a restart. */
  readonly runs: number;
}

export async function measureCold(
  system: System,
  { scope, runs }: ColdRuns,
): Promise<ReadonlyMap<string, AskedKind>> {
  const asked = new Map<string, AskedKind>();
  for (const { name, questions } of questionKinds(scope, runs)) {
    const replies: Reply[] = [];
    let cpuSeconds = 0;
    for (const question of questions) {
      await system.stop();
      dropPageCache();
      await system.start();
      const cpuBefore = system.cpuSeconds();
      replies.push(await system.ask(question));
      cpuSeconds += system.cpuSeconds() - cpuBefore;
    }
    asked.set(name, resultOf(replies, cpuSeconds));
  }
  return asked;
}

/** Requires root and the host's /proc. */
export function dropPageCache(): void {
  // Dirty pages cannot be dropped, so flush them first.
  execFileSync('sync');
  writeFileSync('/proc/sys/vm/drop_caches', '3');
}
