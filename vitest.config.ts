/**
 * The test projects. CONTRIBUTING.md describes the tiers that they form. The directory and the suffix
 * of a file decide its project, and test/tidy/projects.test.ts checks that each has exactly one.
 *
 * All but `unit`, `sim` and `differential` run the built program, so they need `npm run build`
 * first, which `npm test` does.
 */
import { availableParallelism } from 'node:os';
import { defineConfig, type ViteUserConfig } from 'vitest/config';
import { FileOrder } from './test/harness/file-order.ts';

/** Tests often wait for servers and disks, and one worker more than cores uses these pauses. */
const maxWorkers = Math.min(availableParallelism() + 1, 8);

type Options = NonNullable<ViteUserConfig['test']>;

/** These suffixes move a file of the first tier to the second. */
const SLOW = '{slow,property}.test.ts';
/** These files measure the heap, which therefore must not hold the garbage of other files. */
const HEAP = 'src/**/*.heap.test.ts';

/**
 * A poll of a server often collects its metrics or runs a query. At the default interval of 50 ms,
 * a test that only waits would take the processor from the others.
 */
const SERVER_POLLS = { poll: { timeout: 20_000, interval: 250 } };

function project(name: string, test: Options) {
  return { extends: true as const, test: { name, ...test } };
}

/** Returns the projects `NAME` and `NAME-slow`, for the files in some directories. */
function tiers(
  name: string,
  directories: string[],
  { include = [], exclude = [], ...test }: Options,
) {
  const all = directories.map((directory) => `${directory}/**/*.test.ts`);
  const slow = directories.map((directory) => `${directory}/**/*.${SLOW}`);
  return [
    project(name, { ...test, include: [...all, ...include], exclude: [...slow, ...exclude] }),
    project(`${name}-slow`, { ...test, include: slow }),
  ];
}

export default defineConfig({
  test: {
    pool: 'forks',
    maxWorkers,
    sequence: { sequencer: FileOrder },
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
      ...tiers('server', ['test/{e2e,sql,wire,crash,fuzz}'], {
        globalSetup: 'test/harness/shared-server.ts',
      }),
      ...tiers('sim', ['test/{sim,backup}'], {
        include: [HEAP],
        // The simulation of a cell replaces functions of Node.js for the life of its process.
        isolate: true,
        setupFiles: ['test/support/fixed-cases.ts'],
      }),
      ...tiers('differential', ['test/differential'], {
        setupFiles: ['test/support/fixed-cases.ts'],
      }),
      ...tiers('unit', ['{src,console}', 'test/{tidy,harness}'], {
        exclude: [HEAP],
        setupFiles: ['test/support/fixed-cases.ts'],
      }),
      project('integration', {
        include: ['test/{clients,console,linux,operations,package,slow,stores}/**/*.test.ts'],
        globalSetup: 'test/harness/shared-server.ts',
        expect: SERVER_POLLS,
        // The first run downloads and compiles clients.
        testTimeout: 900_000,
        hookTimeout: 900_000,
      }),
      project('cluster', {
        include: ['test/cluster/**/*.test.ts'],
        isolate: true,
        globalSetup: 'test/harness/object-store.ts',
        expect: SERVER_POLLS,
        // The first run builds earlier releases and installs clients.
        testTimeout: 900_000,
        // Even an idle cluster takes up to half a core for its heartbeats, so a third one on two
        // cores would leave little for the tests. Starved members also lose what they own.
        maxWorkers: Math.min(availableParallelism(), 4),
        sequence: { groupOrder: 1 },
      }),
      project('soak', {
        include: ['test/soak/**/*.test.ts'],
        isolate: true,
        expect: SERVER_POLLS,
        sequence: { groupOrder: 2 },
      }),
    ],
  },
});
