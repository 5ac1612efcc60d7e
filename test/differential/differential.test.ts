/**
 * Runs generated queries on every layout, and compares their results with those of the reference
 * mode. With TESSERA_TRINO_URL, as in a soak, the results are compared with Trino's as well.
 */
import { expect, test } from 'vitest';
import { FAST_PATHS } from '../../src/base/fast-paths.ts';
import { testSetting } from '../harness/environment.ts';
import { testSeed } from '../support/test-seed.ts';
import { type Report, runCampaign, summaryOf } from './campaign.ts';

const QUERIES = Number(testSetting('TESSERA_DIFFERENTIAL_QUERIES') ?? 250);
const TIMEOUT_MS = 120_000 + QUERIES * 4000;
const trinoUrl = testSetting('TESSERA_TRINO_URL');

function expectNoDifference(report: Report): void {
  console.log(summaryOf(report));
  expect(report.findings).toEqual([]);
  // A grammar that produces errors or empty results would compare nothing.
  expect(report.rejected).toEqual([]);
  expect(report.empty).toBeLessThan(report.queries / 2);
}

test(
  'every path returns the result of the reference mode, and every fast path is taken',
  async () => {
    const report = await runCampaign({ seed: testSeed + 2, queries: QUERIES });
    expectNoDifference(report);
    // Other seeds may miss a path by chance. Lookup tables are in table-kinds.test.ts.
    if (testSeed === 1)
      expect(FAST_PATHS.filter((path) => !report.fastPaths.has(path))).toEqual(['join_pruning']);
  },
  TIMEOUT_MS,
);

if (trinoUrl !== undefined) {
  test(
    'queries return what Trino returns',
    async () => {
      expectNoDifference(await runCampaign({ seed: testSeed, queries: QUERIES, trinoUrl }));
    },
    TIMEOUT_MS,
  );
}
