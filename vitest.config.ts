/**
 * Projects that need nothing but the sources: `unit` beside them, and `sim`, which takes longest and
 * begins first. Those that run the built server, or servers of others, as child processes need
 * `npm run build` first (npm test does it): `system`, and `cluster`, whose faults are timed and want
 * the machine alone.
 */
import { availableParallelism } from 'node:os';
import { defineConfig } from 'vitest/config';

/** Vitest's own choice leaves one core idle, which is half of a small machine. */
const maxWorkers = '100%';

export default defineConfig({
  test: {
    pool: 'forks',
    // Other tests may keep the machine busy.
    expect: { poll: { timeout: 20_000 } },
    projects: [
      {
        extends: true,
        test: {
          name: 'sim',
          include: ['test/{sim,differential,backup}/**/*.test.ts'],
          testTimeout: 120_000,
          hookTimeout: 120_000,
          maxWorkers,
        },
      },
      {
        extends: true,
        test: {
          name: 'unit',
          include: ['{src,console}/**/*.test.ts', 'test/tidy/**/*.test.ts'],
          // Each worker takes one file after the other, and loads the sources once, which takes half
          // of the time. So a test has to put back what it changes in its process.
          isolate: false,
          setupFiles: 'test/support/fixed-cases.ts',
          testTimeout: 120_000,
          maxWorkers,
        },
      },
      {
        extends: true,
        test: {
          name: 'system',
          include: ['test/{e2e,sql,wire,crash,fuzz,package,console,stores}/**/*.test.ts'],
          globalSetup: 'test/support/shared-server.ts',
          // They often wait: for servers that start, elections, clocks. One more than there are cores
          // uses these pauses.
          maxWorkers: availableParallelism() + 1,
          testTimeout: 300_000,
          hookTimeout: 120_000,
          sequence: { groupOrder: 1 },
        },
      },
      {
        extends: true,
        test: {
          name: 'cluster',
          include: ['test/cluster/**/*.test.ts'],
          testTimeout: 300_000,
          hookTimeout: 120_000,
          // They wait four fifths of the time. But members that get no processor for half a second
          // lose what they own, so not all of them run at once.
          maxWorkers: 3,
          sequence: { groupOrder: 2 },
        },
      },
    ],
  },
});
