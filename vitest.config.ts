/**
 * The test projects. CONTRIBUTING.md describes the tiers that they form. All but `unit` and `sim`
 * run the built program, so they need `npm run build` first, which `npm test` does.
 */
import { availableParallelism } from 'node:os';
import { defineConfig, type ViteUserConfig } from 'vitest/config';

/** Tests often wait for servers and disks, and one worker more than cores uses these pauses. */
const maxWorkers = Math.min(availableParallelism() + 1, 8);

/** These measure the heap, which therefore must not hold the garbage of other files. */
const HEAP_TESTS = ['src/**/{decoder-caches,hot-tile}.test.ts'];

/**
 * The first tier has ten minutes. It leaves out property tests, and most files that take over 20
 * seconds, but keeps a simulation, a crash test, a differential test and the released directories.
 */
const SLOW = {
  server: [
    'test/crash/crash-points.test.ts',
    'test/e2e/{statement-model,views-model,views-and-other-features,table-kinds}.test.ts',
    'test/e2e/{series-index,manifests,retiled-data,merge-tiles,request-threads}.test.ts',
    'test/e2e/{insert-rollback,change-rows,delete-permanently,alter-table,expiry}.test.ts',
    'test/e2e/{released-backups,compatible-with,repairs}.test.ts',
  ],
  sim: [
    'test/differential/{differential,row-groups,regressions,many-texts,table-kinds}.test.ts',
    'test/sim/{lifecycle,cell/inserts,cell/retiling}.test.ts',
    'test/backup/scenarios.test.ts',
  ],
  unit: [
    'src/**/*.property.test.ts',
    'src/**/{value-size,text-limits,summaries,chunk-filters,pathological-text}.test.ts',
  ],
};

function project(name: string, test: ViteUserConfig['test']) {
  return { extends: true as const, test: { name, ...test } };
}

/** Returns a project of the first tier, and `NAME-slow` with its files for the second. */
function tiered(name: string, slow: string[], test: NonNullable<ViteUserConfig['test']>) {
  return [
    project(name, { ...test, exclude: [...(test.exclude ?? []), ...slow] }),
    project(`${name}-slow`, { ...test, include: slow }),
  ];
}

export default defineConfig({
  test: {
    pool: 'forks',
    maxWorkers,
    // Vite turns each use of an import into a call of a getter, which doubles the time of hot code.
    experimental: {
      viteModuleRunner: !Reflect.get(process.features, 'typescript'),
      nodeLoader: false,
    },
    // Each worker takes one file after the other, and loads the sources once. So a test has to put
    // back what it changes in its process.
    isolate: false,
    setupFiles: ['test/harness/setup.ts'],
    // Other tests may keep the machine busy.
    expect: { poll: { timeout: 20_000 } },
    testTimeout: 300_000,
    hookTimeout: 120_000,
    projects: [
      ...tiered('server', SLOW.server, {
        include: ['test/{e2e,sql,wire,crash,fuzz}/**/*.test.ts'],
        globalSetup: 'test/harness/shared-server.ts',
      }),
      ...tiered('sim', SLOW.sim, {
        include: ['test/{sim,differential,backup}/**/*.test.ts', ...HEAP_TESTS],
        isolate: true,
      }),
      ...tiered('unit', SLOW.unit, {
        include: ['{src,console}/**/*.test.ts', 'test/{tidy,harness}/**/*.test.ts'],
        exclude: HEAP_TESTS,
        setupFiles: ['test/support/fixed-cases.ts'],
      }),
      project('integration', {
        include: ['test/{clients,console,linux,operations,package,slow,stores}/**/*.test.ts'],
        isolate: true,
        globalSetup: 'test/harness/shared-server.ts',
        // The first run downloads and compiles clients.
        testTimeout: 900_000,
        hookTimeout: 900_000,
        sequence: { groupOrder: 1 },
      }),
      // Three consecutive seeds give the differential test its three kinds of dataset.
      ...['2', '3'].map((seed) =>
        project(`seed-${seed}`, {
          include: [
            'test/*/{differential,backup-model,views-model,statement-model}.test.ts',
            'test/sim/lifecycle.test.ts',
          ],
          env: { TESSERA_TEST_SEED: seed },
          isolate: true,
          sequence: { groupOrder: 1 },
        }),
      ),
      project('cluster', {
        include: ['test/cluster/**/*.test.ts'],
        isolate: true,
        globalSetup: 'test/harness/object-store.ts',
        // They wait four fifths of the time. But members that get no processor for half a second
        // lose what they own, so not all of them run at once.
        maxWorkers: 3,
        sequence: { groupOrder: 2 },
      }),
      project('soak', {
        include: ['test/soak/**/*.test.ts'],
        isolate: true,
        sequence: { groupOrder: 3 },
      }),
    ],
  },
});
