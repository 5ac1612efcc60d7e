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
import { type DataScope, rowCount } from './dashboards/cpu-data.ts';
import { type AskedKind, measureLoad, measureQueries } from './dashboards/measure.ts';
import { Stage } from './dashboards/stage.ts';
import { Tessera } from './dashboards/tessera.ts';
import { numberFlag, switchFlag, textFlag } from './flags.ts';
import { writeResults } from './json-file.ts';
import { describeMachine } from './machine.ts';

const BASE: DataScope = { hosts: numberFlag('hosts', 10), hours: numberFlag('hours', 12) };
const TIMES = [1, 10, 100] as const;
const RUNS = numberFlag('runs', 15);
const IS_MAGNETIC = switchFlag('magnetic');
/** Time limit per query type, because large results take seconds each. */
const KIND_MS_MAX = 5000;

/** Results by query type, with one entry per data size. */
type Growth = Record<string, AskedKind[]>;

const machine = describeMachine();
console.log(`machine   ${machine}`);
await Stage.run(async (stage) => {
  const growth: Record<string, object> = {};
  for (const by of (textFlag('by') ?? 'hosts,hours').split(',')) {
    if (by !== 'hosts' && by !== 'hours') throw new Error('--by takes hosts, hours or both');
    for (const [store, kinds] of Object.entries(await measureGrowth(stage, by))) {
      print(`${store}, more ${by}`, kinds);
      growth[`${by}, ${store}`] = resultsOf(kinds);
    }
  }
  writeResults({ growth: { machine, times: TIMES, ...growth } });
});

async function measureGrowth(
  stage: Stage,
  by: 'hosts' | 'hours',
): Promise<Readonly<Record<string, Growth>>> {
  const stores: Record<string, Growth> = { hot: {}, ...(IS_MAGNETIC ? { magnetic: {} } : {}) };
  for (const times of TIMES) {
    const scope = { ...BASE, [by]: BASE[by] * times };
    const dataDir = join(stage.directory, `tessera-${by}-${times}`);
    const tessera = new Tessera({ dataDir, hours: scope.hours, takes: 'lines' });
    await stage.start(tessera);
    await measureLoad(tessera, scope);
    for (const [store, growth] of Object.entries(stores)) {
      if (store === 'magnetic') await tessera.makeMagnetic();
      const asked = await measureQueries(tessera, { scope, runs: RUNS, kindMsMax: KIND_MS_MAX });
      for (const [name, kind] of asked) growth[name] = [...(growth[name] ?? []), kind];
    }
    console.log(`data      ${scope.hosts} hosts, ${scope.hours} h, ${rowCount(scope)} rows: done`);
    await stage.stop();
    rmSync(dataDir, { recursive: true, force: true });
  }
  return stores;
}

function print(title: string, growth: Growth): void {
  console.log(`\n${title}: rows of an answer, median ms / CPU ms`);
  for (const [name, sizes] of Object.entries(growth)) {
    const cells = sizes.map(({ result, answers }) => {
      const times = `${result.median_ms.toFixed(2)} / ${result.cpu_ms.toFixed(2)}`;
      return `${answers[0]?.rows}: ${times}`.padStart(28);
    });
    console.log(`${name.padEnd(24)}${cells.join('')}`);
  }
}

function resultsOf(growth: Growth): object {
  return Object.fromEntries(
    Object.entries(growth).map(([name, sizes]) => [
      name,
      sizes.map(({ result, answers }) => ({ rows: answers[0]?.rows, ...result })),
    ]),
  );
}
