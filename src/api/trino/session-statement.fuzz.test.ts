import { validateHeaderValue } from 'node:http';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { FUZZ_RUNS, mutatedWords } from '../../../test/support/inputs/mutations.ts';
import { TrinoError } from './errors.ts';
import { orderOf } from './session-statement.ts';

const SESSION = {
  prefix: 'X-Trino-',
  schema: undefined,
  prepared: new Map([['q', 'SELECT ? LIMIT ?']]),
  isInTransaction: false,
  user: 'a',
  hasPreciseTimes: true,
};
const SAMPLES = [
  'USE tessera . plant',
  "SET SESSION a . b = 'c'",
  'RESET SESSION a . b ;',
  "SET TIME ZONE 'UTC'",
  'PREPARE q FROM SELECT ? + 1',
  'DEALLOCATE PREPARE q',
  'EXECUTE q USING ( 1 , 2 ) , 3',
  "EXECUTE IMMEDIATE 'SELECT 1'",
  'DESCRIBE OUTPUT q',
];

test('a mutated session statement is rejected, or has headers that HTTP can carry', async () => {
  const texts = mutatedWords(SAMPLES, ['"温度"', "'😀'", '"a\r\nb"', '\0', "'", '/*', '%']);
  const check = (text: string): void => {
    try {
      const order = orderOf(text, SESSION);
      const headers = order.kind === 'changed' ? order.headers : {};
      for (const [name, value] of Object.entries(headers)) validateHeaderValue(name, value);
    } catch (error) {
      if (!(error instanceof TrinoError)) throw error;
    }
  };
  await fc.assert(fc.property(texts, check), FUZZ_RUNS);
});

test.each([
  ['RESET SESSION a.b;', 'a.b'],
  ['RESET SESSION "温度"', '%E6%B8%A9%E5%BA%A6'],
])('%s clears the property under the name that SET SESSION gives it', (text, name) => {
  expect(orderOf(text, SESSION)).toMatchObject({ headers: { 'Clear-Session': name } });
});

// Quadratic time would exceed the timeout by far.
test.each(['PREPARE q FROM SELECT', 'SET SESSION a = 1', 'EXECUTE q USING 1, 2 +'])(
  '%s with a million spaces takes linear time',
  (start) => {
    expect(orderOf(`${start}${' '.repeat(1_000_000)}1 ; `, SESSION)).toBeDefined();
  },
);
