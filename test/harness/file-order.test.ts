import { existsSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { arranged, SUITE_FILES, WAITING_FILES } from './file-order.ts';

const LISTED = [...WAITING_FILES, ...SUITE_FILES];

const orderOf = (paths: readonly string[]) =>
  arranged(paths.map((moduleId) => ({ moduleId }))).map(({ moduleId }) => moduleId);

test('the listed files exist', () => {
  expect(LISTED.filter((path) => !existsSync(path))).toEqual([]);
});

test('each file runs exactly once', async () => {
  await fc.assert(
    fc.property(fc.shuffledSubarray([...LISTED, ...'abcdefgh']), (paths) => {
      expect(orderOf(paths).toSorted()).toEqual(paths.toSorted());
    }),
  );
});

test('waiting files are kept apart, and suites start early', () => {
  const [first, second, suite] = [WAITING_FILES[0]!, WAITING_FILES[1]!, SUITE_FILES[0]!];
  expect(orderOf([...'abc', first, second, suite])).toEqual([first, suite, second, ...'abc']);
});
