import { expect, test } from 'vitest';
import { onOneLine } from './history.ts';

test('a statement is recalled on one line, without its line comments', () => {
  expect(onOneLine("SELECT a -- the first\n  FROM d.t\nWHERE b = '--\n';")).toBe(
    "SELECT a  FROM d.t WHERE b = '--\n';",
  );
});
