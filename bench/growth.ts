/**
 * Measures how the ten query types scale as the data grows 10 and 100 times, either in the number
 * of hosts or in time.
 *
 *   npm run bench -- growth [--by hosts,hours] [--hosts 10] [--hours 12] [--runs N] [--magnetic]
 *                           [--json FILE]
 *
 * A query over eight hosts and one hour has a constant result size, so its latency should be
 * constant too. A query over all hosts returns more rows as hosts are added.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { numberFlag, switchFlag, textFlag } from './lib/flags.ts';
import { Harness } from './lib/harness.ts';
import { writeResults } from './lib/json-file.ts';
import { describeMachine } from './lib/machine.ts';
import { type DataScope, rowCount } from './lib/tsbs/cpu-data.ts';
import { measureLoad, measureQueries, type QueryTypeResult } from './lib/tsbs/measure.ts';
import { Tessera } from './lib/tsbs/tessera.ts';

const BASE: DataScope = { hosts: numberFlag('hosts', 10), hours: numberFlag('hours', 12) };
const TIMES = [1, 10, 100] as const;
const RUNS = numberFlag('runs', 15);
const IS_MAGNETIC = switchFlag('magnetic');
/** Time limit per query type, because large results take seconds each. */
const KIND_MS_MAX = 5000;

/** Results by query type, with one entry per data size. */
type Growth = Record<string, QueryTypeResult[]>;

const machine = describeMachine();
console.log(`machine   ${machine}`);
await Harness.run(async (harness) => {
  const growth: Record<string, object> = {};
  for (const by of (textFlag('by') ?? 'hosts,hours').split(',')) {
    if (by !== 'hosts' && by !== 'hours') throw new Error('--by takes hosts, hours or both');
    for (const [store, kinds] of Object.entries(await measureGrowth(harness, by))) {
      print(`${store}, more ${by}`, kinds);
      growth[`${by}, ${store}`] = resultsOf(kinds);
    }
  }
  writeResults({ growth: { machine, times: TIMES, ...growth } });
});

async function measureGrowth(
  harness: Harness,
  by: 'hosts' | 'hours',
): Promise<Readonly<Record<string, Growth>>> {
  const stores: Record<string, Growth> = { hot: {}, ...(IS_MAGNETIC ? { magnetic: {} } : {}) };
  for (const times of TIMES) {
    const scope = { ...BASE, [by]: BASE[by] * times };
    const dataDir = join(harness.directory, `tessera-${by}-${times}`);
    const tessera = new Tessera({ dataDir, hours: scope.hours, takes: 'lines' });
    await harness.start(tessera);
    await measureLoad(tessera, scope);
    for (const [store, growth] of Object.entries(stores)) {
      if (store === 'magnetic') await tessera.makeMagnetic();
      const results = await measureQueries(tessera, { scope, runs: RUNS, kindMsMax: KIND_MS_MAX });
      for (const [name, kind] of results) growth[name] = [...(growth[name] ?? []), kind];
    }
    console.log(`data      ${scope.hosts} hosts, ${scope.hours} h, ${rowCount(scope)} rows: done`);
    await harness.stop();
    rmSync(dataDir, { recursive: true, force: true });
  }
  return stores;
}

function print(title: string, growth: Growth): void {
  console.log(`\n${title}: result rows, median ms / CPU ms`);
  for (const [name, sizes] of Object.entries(growth)) {
    const cells = sizes.map(({ result, digests }) => {
      const times = `${result.median_ms.toFixed(2)} / ${result.cpu_ms.toFixed(2)}`;
      return `${digests[0]?.rows}: ${times}`.padStart(28);
    });
    console.log(`${name.padEnd(24)}${cells.join('')}`);
  }
}

function resultsOf(growth: Growth): object {
  return Object.fromEntries(
    Object.entries(growth).map(([name, sizes]) => [
      name,
      sizes.map(({ result, digests }) => ({ rows: digests[0]?.rows, ...result })),
    ]),
  );
}
