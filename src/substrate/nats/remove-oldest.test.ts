import { expect, it } from 'vitest';
import { isPurgeSafe } from './remove-oldest.ts';

it.each([
  ['2.9.10', false],
  ['2.9.17', false],
  ['2.9.18', true],
  ['2.10.0', true],
  ['2.12.0-RC.3', true],
  ['3.0.0', true],
  ['1.4.1', false],
  ['', false],
])('server %s may be told to purge: %s', (version, may) => {
  expect(isPurgeSafe(version)).toBe(may);
});
