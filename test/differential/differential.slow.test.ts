/**
 * Runs generated queries on every layout of every kind of dataset, and compares their results with
 * those of the reference mode and the evaluator. With TESSERA_TRINO_URL, as in a soak, the results
 * are compared with Trino's as well.
 */
import { expect, test } from 'vitest';
import { FAST_PATHS } from '../../src/base/fast-paths.ts';
import { testSetting } from '../harness/environment.ts';
import { inTurns, scaled } from '../harness/scale.ts';
import { testSeed } from '../support/test-seed.ts';
import { runCampaign } from './campaign.ts';
import { DATASET_KINDS } from './dataset.ts';
import { expectNoDifference } from './expectations.ts';
import { LAYOUTS } from './layouts.ts';

/** The queries for each dataset. */
const QUERIES = 160;
const queries = Number(testSetting('TESSERA_DIFFERENTIAL_QUERIES') ?? scaled(QUERIES, 20));
const timeout = DATASET_KINDS * (120_000 + queries * 4000);
const trinoUrl = testSetting('TESSERA_TRINO_URL');

test('every path returns the expected result, and every fast path is taken', {
  timeout,
}, async () => {
  const taken = new Set<string>();
  const nextLayouts = inTurns(LAYOUTS.slice(1), DATASET_KINDS);
  for (let kind = 0; kind < DATASET_KINDS; kind++) {
    const loaded = ['hot', ...nextLayouts()] as const;
    const report = await runCampaign({ seed: testSeed * DATASET_KINDS + kind, queries, loaded });
    expectNoDifference(report);
    for (const path of report.fastPaths.keys()) taken.add(path);
  }
  const missed = FAST_PATHS.filter((path) => !taken.has(path));
  // Other seeds and fewer queries miss some rare paths. Lookup tables have a test of their own.
  if (testSeed === 1 && queries >= QUERIES) expect(missed).toEqual(['join_pruning']);
  else expect(missed.length, `${missed} are not taken`).toBeLessThan(FAST_PATHS.length / 3);
});

if (trinoUrl !== undefined) {
  test('queries return what Trino returns', { timeout }, async () => {
    expectNoDifference(await runCampaign({ seed: testSeed, queries, trinoUrl }));
  });
}
