/** No statement makes the parser, the analyser or the planner fail with an internal error. */

import * as fc from 'fast-check';
import { beforeAll, expect, test } from 'vitest';
import { OWNER, START_MS } from '../../../../test/support/components/new-catalog.ts';
import { type IngestWorld, newIngest } from '../../../../test/support/components/new-ingest.ts';
import {
  expectClientError,
  FUZZ_RUNS,
  mutatedWords,
} from '../../../../test/support/inputs/mutations.ts';
import { LONG_STATEMENTS } from '../../../../test/support/workloads/long-statements.ts';
import { assert } from '../../../base/assert.ts';
import { MUTATION_CONDITIONS_MAX } from '../../../base/limits/query.ts';
import { planMutation } from '../../../mutations/plan/plan-mutation.ts';
import { planStatement } from './plan-statement.ts';

let world: IngestWorld;

beforeAll(async () => {
  world = await newIngest();
  const Dimensions = [{ Name: 'host', Value: 'a' }];
  await world.write([{ Dimensions, MeasureName: 'cpu', MeasureValue: '1', Time: `${START_MS}` }]);
});

function plan(sql: string) {
  const deps = { catalog: world.catalog.own, caller: OWNER, clock: world.clock };
  return planStatement(sql, deps, BigInt(START_MS) * 1_000_000n);
}

function planOrReject(sql: string): void {
  try {
    plan(sql);
  } catch (error) {
    expectClientError(error);
  }
}

const SAMPLES = [
  "SELECT host , avg ( measure_value::double ) FROM iot.sensors WHERE host LIKE 'a%' GROUP BY 1",
  'SELECT lag ( time , 1 ) OVER ( PARTITION BY host ORDER BY time ) FROM iot.sensors LIMIT 5',
  'WITH a AS ( SELECT * FROM iot.sensors ) SELECT * FROM a JOIN a b USING ( host ) ORDER BY 2',
  "SELECT CASE WHEN 1 IN ( 1 , 2 ) THEN CAST ( '1' AS bigint ) END , ARRAY [ 1 ] [ 1 ]",
  "DELETE FROM iot.sensors WHERE host = 'a' OR time BETWEEN ago ( 1h ) AND now ( )",
  'UPDATE iot.sensors SET measure_value::double = 1e0 / 2 WHERE NOT host IS NULL',
  "SHOW MEASURES FROM iot.sensors LIKE 'c_%'",
  'EXPLAIN SELECT bin ( time , 5m ) FROM iot.sensors UNION ALL SELECT now ( )',
];
const ODD_WORDS = [
  "'",
  '"',
  '/*',
  '--',
  '@p',
  '?',
  '\0',
  '😀',
  '9'.repeat(30),
  '1e999',
  '"温度"',
  '0s',
];

test('a mutated statement is planned or rejected', async () => {
  await fc.assert(fc.property(mutatedWords(SAMPLES, ODD_WORDS), planOrReject), FUZZ_RUNS);
});

test.each(Object.entries(LONG_STATEMENTS))(
  'a long statement is planned or rejected: %s',
  (_, of) => {
    planOrReject(of(5000));
  },
);

// These are longer than a request may be, so that quadratic time would exceed the timeout by far.
test.each([
  'blanks',
  'open comments',
  'open hints',
  'quotes',
  'digits of a double',
  'blanks in a timestamp',
  'blanks in an interval',
  'an unknown column',
])('the time to reject or plan a statement is linear: %s', (name) =>
  planOrReject(LONG_STATEMENTS[name]!(1_000_000)),
);

const deleteWhere = (count: number, condition: (at: number) => string): string =>
  `DELETE FROM iot.sensors WHERE ${Array.from({ length: count }, (_, at) => condition(at)).join(' OR ')}`;

test('a DELETE with too many conditions is rejected', () => {
  const sql = deleteWhere(MUTATION_CONDITIONS_MAX + 1, (at) => `host > '${at}'`);
  expect(() => plan(sql)).toThrow('DELETE cannot have more than 5000 conditions');
});

test('equalities of one column become an IN list, which counts as one condition', () => {
  const planned = plan(deleteWhere(MUTATION_CONDITIONS_MAX + 1, (at) => `host = '${at}'`));
  assert(planned.kind === 'other' && planned.statement.kind === 'change', 'a DELETE');
  const { dimensions } = planMutation(
    planned.statement.change,
    planned.lookup,
    planned.context,
  ).request;
  expect([...(dimensions?.values() ?? [])].flat()).toHaveLength(MUTATION_CONDITIONS_MAX + 1);
});
