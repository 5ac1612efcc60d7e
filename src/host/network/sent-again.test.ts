import { expect, test } from 'vitest';
import { isSentAgain } from './sent-again.ts';

test.each([
  [{ 'amz-sdk-request': 'attempt=1; max=3' }, false],
  [{ 'amz-sdk-request': 'attempt=2; max=3' }, true],
  [{ 'amz-sdk-request': 'ttl=20260101T000000Z; attempt=10; max=12' }, true],
  [{ 'retry-attempt': '1' }, true],
  [{}, false],
])('isSentAgain() knows by %o that it is %s', (headers, expected) => {
  expect(isSentAgain(headers)).toBe(expected);
});
