/**
 * The test projects. CONTRIBUTING.md describes the tiers that they form. All but `unit` and `sim`
 * run the built program, so they need `npm run build` first, which `npm test` does.
 */
import { availableParallelism } from 'node:os';
import { defineConfig, type ViteUserConfig } from 'vitest/config';

/** Tests often wait for servers and disks, and one worker more than cores uses these pauses. */
const maxWorkers = Math.min(availableParallelism() + 1, 8);

/** These measure the heap, which therefore must not hold the garbage of other files. */
const HEAP_TESTS = ['src/**/{decoder-caches,hot-tile,summary-cache,term-block}.test.ts'];

/**
 * The part of the second tier that `.ci/run` has time for: the files that just miss the ten minutes
 * of the first tier, the released data, and a sample of the tests with third-party programs.
 */
const CI = {
  server: [
    'test/crash/marker-changes.test.ts',
    'test/wire/{cells,routes}.test.ts',
    'test/e2e/{released,released-backups,compatible-with,lifecycle,memory,spill}.test.ts',
    'test/e2e/{cli,tls,promql,arrow,views,tutorial,sql-cookbook,timestream}.test.ts',
    'test/e2e/{mutation-ids,dry-run,iceberg-changes,deletes-elsewhere,undelete-table}.test.ts',
    'test/e2e/{late-reports,misplaced-rows,sealed-conflicts,many-columns}.test.ts',
    'test/e2e/{create-and-insert,large-statements}.test.ts',
  ],
  sim: [
    'test/differential/{top-rows,regressions}.test.ts',
    'test/sim/cell/cells.test.ts',
    'test/backup/deletion.test.ts',
  ],
  unit: ['src/query/**/{lower,wide-tables}.test.ts'],
  integration: [
    'test/stores/{nats,nats-monitoring,s3-store}.test.ts',
    'test/console/welcome.test.ts',
    'test/package/install.test.ts',
  ],
  cluster: ['test/cluster/{members,upgrade}.test.ts'],
};

/** Property tests, models and other long files, which only the whole second tier runs. */
const SLOW: Partial<typeof CI> = {
  server: [
    'test/crash/crash-points.test.ts',
    'test/e2e/{statement-model,views-model,views-and-other-features,table-kinds}.test.ts',
    'test/e2e/{series-index,manifests,retiled-data,merge-tiles,request-threads}.test.ts',
    'test/e2e/{insert-rollback,change-rows,delete-permanently,alter-table,expiry}.test.ts',
    'test/e2e/repairs.test.ts',
  ],
  sim: [
    'test/differential/{differential,row-groups,many-texts,table-kinds}.test.ts',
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

/** Returns a project without the listed files, and `NAME-ci` and `NAME-slow` with them. */
function split(name: keyof typeof CI, test: NonNullable<ViteUserConfig['test']>) {
  const [ci, slow] = [CI[name], SLOW[name]];
  return [
    project(name, { ...test, exclude: [...(test.exclude ?? []), ...ci, ...(slow ?? [])] }),
    project(`${name}-ci`, { ...test, include: ci }),
    ...(slow === undefined ? [] : [project(`${name}-slow`, { ...test, include: slow })]),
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
      ...split('server', {
        include: ['test/{e2e,sql,wire,crash,fuzz}/**/*.test.ts'],
        globalSetup: 'test/harness/shared-server.ts',
      }),
      ...split('sim', {
        include: ['test/{sim,differential,backup}/**/*.test.ts', ...HEAP_TESTS],
        isolate: true,
      }),
      ...split('unit', {
        include: ['{src,console}/**/*.test.ts', 'test/{tidy,harness}/**/*.test.ts'],
        exclude: HEAP_TESTS,
        setupFiles: ['test/support/fixed-cases.ts'],
      }),
      ...split('integration', {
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
      ...split('cluster', {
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
