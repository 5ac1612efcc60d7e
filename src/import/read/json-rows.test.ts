import { expect, test } from 'vitest';
import { JsonRows } from './json-rows.ts';

test('an array in one line takes no longer than one with a line for each object', () => {
  const objects = Array.from({ length: 60_000 }, (_, n) => ({
    n,
    site: 'a site with a long name',
  }));
  const rows = new JsonRows();
  rows.add(new TextEncoder().encode(`${JSON.stringify(objects)}\n{"n":"last"}`));
  rows.end();
  let count = 0;
  let last = rows.next();
  for (let row = last; row !== undefined; row = rows.next()) {
    last = row;
    count++;
  }
  expect(count).toBe(objects.length + 1);
  expect(last).toMatchObject({ line: 2, cells: ['last', null] });
});
