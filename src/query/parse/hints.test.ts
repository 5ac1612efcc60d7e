/** Tests which comments are hints, and what they disable. */
import { expect, test } from 'vitest';
import { FAST_PATHS } from '../../base/fast-paths.ts';
import { disabledFastPaths } from './hints.ts';

test.each([
  ['/*+ NO_FAST_PATHS */ SELECT 1', FAST_PATHS],
  ['SELECT /*+no_fast_paths*/ 1', FAST_PATHS],
  ['SELECT 1 /*+ NO_FAST_PATHS (Summaries,\n pruning) */', ['pruning', 'summaries']],
  [
    "SELECT 'it''s' /*+ NO_FAST_PATHS(kernels) */ /*+ NO_FAST_PATHS(pruning) */",
    ['pruning', 'kernels'],
  ],
  ['SELECT /*+ BROADCAST(t) */ 1', []],
  ['SELECT /* NO_FAST_PATHS */ 1', []],
  ["SELECT '/*+ NO_FAST_PATHS */'", []],
  ['SELECT 1 AS "/*+ NO_FAST_PATHS */"', []],
  ['SELECT 1 -- /*+ NO_FAST_PATHS */', []],
])('%s', (sql, expected) => {
  expect(disabledFastPaths(sql)).toEqual(expected);
});

test.each([
  ['/*+ NO_FAST_PATH */', 'Invalid hint.'],
  ['/*+ NO_FAST_PATHS(kernels */', 'Invalid hint.'],
  ['/*+ NO_FAST_PATHS() */', "Unknown fast path ''."],
  ['/*+ NO_FAST_PATHS(summary) */', "Unknown fast path 'summary'. The fast paths are: plan_cache,"],
])('%s is rejected instead of ignored', (hint, message) => {
  expect(() => disabledFastPaths(`${hint} SELECT 1`)).toThrow(message);
});
