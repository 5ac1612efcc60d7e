/**
 * A short campaign for every change: generated queries on a few layouts each, compared with the
 * reference mode and the evaluator. differential.slow.test.ts has all datasets and layouts.
 */
import { test } from 'vitest';
import { testSeed } from '../support/test-seed.ts';
import { runCampaign } from './campaign.ts';
import { expectNoDifference } from './expectations.ts';

test('generated queries have the results of the reference mode and the evaluator', async () => {
  const loaded = ['hot', 'sealed', 'amended', 'retiled'] as const;
  expectNoDifference(await runCampaign({ seed: testSeed, queries: 60, loaded, layouts: 2 }));
});
