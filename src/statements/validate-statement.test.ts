/** Tests what PrepareQuery says of statements that are extensions of Timestream's language. */

import { expect, test } from 'vitest';
import { newCatalog, OWNER } from '../../test/support/components/new-catalog.ts';
import { runSteps } from '../base/concurrency/steps.ts';
import { validateInSteps } from './validate-statement.ts';

test('EXPLAIN has the column of its plan, and the parameters of its query', async () => {
  const { catalog, clock } = await newCatalog();
  const deps = { catalog: catalog.own, clock, caller: OWNER };
  const prepared = runSteps(validateInSteps('EXPLAIN SELECT 1 WHERE 2 > @least', deps));
  expect(prepared.columns.map(({ name }) => name)).toEqual(['Query Plan']);
  expect(prepared.parameters.map(({ name }) => name)).toEqual(['least']);
  const { columns } = runSteps(validateInSteps('EXPLAIN ANALYZE SELECT 1', deps));
  expect(columns).toEqual(prepared.columns);
});
