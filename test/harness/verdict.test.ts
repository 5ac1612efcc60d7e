import { expect, test } from 'vitest';
import { verdictOf } from '../../scripts/tests/verdict.mjs';

const fileWith = (outcome: object, message = '') => [
  { path: 'a.test.ts', message, tests: [{ name: 'it works', message: '', ...outcome }] },
];
const LACKS_GO = fileWith({ state: 'skipped', unmet: { requirement: 'go', reason: 'needs Go' } });

test('a skip is listed with its reason', () => {
  const lines = ['skipped: a.test.ts: it works (needs Go)', '0 passed, 0 failed'];
  expect(verdictOf(LACKS_GO)).toEqual({ isOk: true, lines });
  expect(verdictOf(LACKS_GO, ['go'])).toEqual({ isOk: true, lines });
});

test.each([
  ['a skip that CI does not expect', verdictOf(LACKS_GO, ['maven'])],
  ['a skip without a reason', verdictOf(fileWith({ state: 'skipped' }))],
  ['a failed test', verdictOf(fileWith({ state: 'failed' }))],
  ['a test that never ended', verdictOf(fileWith({ state: 'pending' }))],
  ['a failed hook', verdictOf(fileWith({ state: 'skipped' }, 'the server did not start'))],
])('%s fails the run', (_, { isOk, lines }) => {
  expect([isOk, lines.at(-1)]).toEqual([false, '0 passed, 1 failed']);
});

test('only a file that failed has its stderr in the summary', () => {
  const summaryOf = (state: string) =>
    verdictOf([{ ...fileWith({ state })[0], stderr: 'the server died' }]).lines.join('\n');
  expect(summaryOf('failed')).toContain('a.test.ts:\nthe server died');
  expect(summaryOf('passed')).toBe('1 passed, 0 failed');
});
