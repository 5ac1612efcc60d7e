import { expect, test } from 'vitest';
import { caretUnder } from './mistake.ts';

const MISSING = "Column 'x' does not exist";

test('caretUnder() shows the line of an error, with a caret under its position', () => {
  expect(caretUnder('SELECT 1,\n\tx FROM a.b', `line 2:2: ${MISSING}`)).toBe(
    '  \tx FROM a.b\n  \t^',
  );
  expect(caretUnder("SELECT '💰', x", `line 1:13: ${MISSING}`)).toBe(
    `  SELECT '💰', x\n  ${' '.repeat(12)}^`,
  );
});

test('caretUnder() shows what the grammar expects at that position', () => {
  expect(caretUnder('SELECT (1 FROM a.b', 'The query syntax is invalid at line 1:11')).toBe(
    "  SELECT (1 FROM a.b\n            ^ expected ')', found FROM",
  );
  const noDatabase = 'line 1:15: Schema must be specified when session schema is not set';
  expect(caretUnder('SELECT 1 FROM b', noDatabase)).toMatch(/\^ write the database before/);
  expect(caretUnder('SELECT 1 +', 'The query syntax is invalid at line 1:11')).toMatch(
    /\^ expected/,
  );
});

test('caretUnder() shortens a long line to the text around the position', () => {
  const sql = `SELECT ${'1, '.repeat(100)}x, ${'2, '.repeat(100)}3`;
  const [line = '', caret = ''] = caretUnder(sql, `line 1:308: ${MISSING}`)?.split('\n') ?? [];
  expect(line.length).toBeLessThan(80);
  expect(line[caret.indexOf('^')]).toBe('x');
});

test('caretUnder() shows nothing for a message without a position in the statement', () => {
  expect(caretUnder('SELECT 1', 'no server answers')).toBeUndefined();
  expect(caretUnder('SELECT 1', `line 7:1: ${MISSING}`)).toBeUndefined();
});
