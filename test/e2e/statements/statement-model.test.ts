/** Sends each kind of statement once. statement-model.slow.test.ts adds more, and crashes. */
import { expect, test } from 'vitest';
import { FEW_EXTRA_STEPS, STATEMENTS } from '../../statement-model/generator.ts';
import { runModel } from '../../statement-model/model-run.ts';
import { testSeed } from '../../support/test-seed.ts';

test.each([testSeed])('a few statements agree with a model of SQL, with seed %i', async (seed) => {
  // REFRESH MATERIALIZED VIEW counts as a query.
  const kinds = new Set([...Object.keys(STATEMENTS), 'query-statement']);
  expect(await runModel(seed, FEW_EXTRA_STEPS)).toEqual(kinds);
});
