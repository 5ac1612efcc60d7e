/**
 * The projects of vitest.config.ts in each tier. A tier has one run of Vitest for each list, so that
 * the object store of the cluster tests runs only while they do.
 *
 * The runs follow each other. Cluster tests fail if their members get no processor for half a second,
 * and they leave too little of two cores for other tests to meet their time limits.
 */
export const TIERS = {
  1: [['unit', 'sim', 'differential', 'server']],
  2: [
    ['unit-slow', 'sim-slow', 'differential-slow', 'server-slow', 'integration'],
    ['cluster', 'soak'],
  ],
};
