/**
 * In any sequence of statements, clock jumps and crashes, each statement does what a model of plain
 * SQL predicts, or is refused or interrupted and changes nothing. The model is in
 * test/statement-model.
 */
import { expect, test } from 'vitest';
import { STATEMENTS } from '../../statement-model/generator.ts';
import { runModel } from '../../statement-model/model-run.ts';
import { testSeed } from '../../support/test-seed.ts';

test.each([testSeed])('statements agree with a model of SQL, with seed %i', async (seed) => {
  // REFRESH MATERIALIZED VIEW counts as a query.
  const kinds = new Set([...Object.keys(STATEMENTS), 'query-statement']);
  expect(await runModel(seed)).toEqual(kinds);
});
