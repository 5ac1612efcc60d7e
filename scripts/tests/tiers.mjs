/**
 * The projects of vitest.config.ts in each tier. A tier has lanes, which run side by side.
 *
 * Tests with clusters wait most of the time, but their members fail if they get no processor for
 * half a second. So the tests that compute run beside them at a lower priority.
 */
export const TIERS = {
  1: [{ projects: ['unit', 'sim', 'server'] }],
  2: [
    { projects: ['cluster', 'soak'] },
    { projects: ['unit-slow', 'sim-slow', 'server-slow', 'integration'], yields: true },
  ],
};
