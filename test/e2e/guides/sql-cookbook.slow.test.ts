/**
 * Loads the sample data of the SQL cookbook with the page's own command, runs each query, and
 * compares its output with the table that follows it on the page.
 */
import { readFileSync } from 'node:fs';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { CommandFolder } from '../../support/clients/command-folder.ts';
import { codeBlocks, codeBlockWith } from '../../support/clients/guide-blocks.ts';

const PAGE = 'docs/guides/sql-cookbook.md';

const recipes = readFileSync(PAGE, 'utf8')
  .split(/^## /m)
  .flatMap((section) => {
    const [, sql, table] = /^```sql\n([\s\S]*?)^```\n\n((?:\|.*\n)+)/m.exec(section) ?? [];
    return sql && table ? [{ title: section.slice(0, section.indexOf('\n')), sql, table }] : [];
  });

let directory: CommandFolder;

beforeAll(async () => {
  directory = new CommandFolder();
  await directory.start('npm start');
  run(codeBlockWith(PAGE, 'npx tessera import'));
});
afterAll(() => directory.remove());

function run(script: string): string {
  const { status, stdout, stderr } = directory.run(script);
  expect(status, `${stdout}\n${stderr}`).toBe(0);
  return stdout;
}

test('every query on the page is followed by its result', () => {
  const queries = codeBlocks(PAGE).filter(({ language }) => language === 'sql');
  expect(recipes.map(({ sql }) => sql)).toEqual(queries.map(({ code }) => code));
  expect(recipes.length).toBeGreaterThan(0);
});

test.each(recipes)('$title', ({ sql, table }) => {
  const expected = table
    .trim()
    .split('\n')
    .filter((line) => !line.startsWith('| ---'))
    .map((line) => line.slice(2, -2).replaceAll(' | ', ','));
  const csv = run(`npx tessera query --format csv - <<'SQL'\n${sql}SQL`);
  // The page omits the nanoseconds of timestamps.
  expect(csv.replaceAll('.000000000', '').trim().split(/\r?\n/)).toEqual(expected);
});
