/**
 * Measures cold queries. Each is the first query after a restart, with neither the system's data
 * nor its executable in the page cache.
 */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import type { DataScope } from '../lib/tsbs/cpu-data.ts';
import { type QueryTypeResult, resultOf } from '../lib/tsbs/measure.ts';
import { queryTypes } from '../lib/tsbs/queries.ts';
import type { System, TimedDigest } from '../lib/tsbs/system.ts';

export interface ColdRuns {
  readonly scope: DataScope;
  /** Number of queries of each type. Each query requires a restart. */
  readonly runs: number;
}

export async function measureCold(
  system: System,
  { scope, runs }: ColdRuns,
): Promise<ReadonlyMap<string, QueryTypeResult>> {
  const resultsByType = new Map<string, QueryTypeResult>();
  for (const { name, queries } of queryTypes(scope, runs)) {
    const results: TimedDigest[] = [];
    let cpuSeconds = 0;
    for (const query of queries) {
      await system.stop();
      dropPageCache();
      await system.start();
      const cpuBefore = system.cpuSeconds();
      results.push(await system.execute(query));
      cpuSeconds += system.cpuSeconds() - cpuBefore;
    }
    resultsByType.set(name, resultOf(results, cpuSeconds));
  }
  return resultsByType;
}

/** Requires root and the host's /proc. */
export function dropPageCache(): void {
  // Dirty pages cannot be dropped, so flush them first.
  execFileSync('sync');
  writeFileSync('/proc/sys/vm/drop_caches', '3');
}
