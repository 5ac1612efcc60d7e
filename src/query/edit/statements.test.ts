import { expect, test } from 'vitest';
import { endOfWord, offsetOf, statementAt, statementsIn } from './statements.ts';

function texts(text: string): readonly string[] {
  return statementsIn(text).map(({ from, until }) => text.slice(from, until));
}

test('semicolons separate statements, but not in strings, names and comments', () => {
  expect(texts(`SELECT ';' AS "a;b"; -- one; two\nSELECT /* ; */ 2 ;\n;`)).toEqual([
    `SELECT ';' AS "a;b"`,
    'SELECT /* ; */ 2',
  ]);
});

test('an unterminated string still belongs to a statement', () => {
  expect(texts("SELECT 'open; SELECT 2")).toEqual(["SELECT 'open; SELECT 2"]);
  expect(texts('-- nothing yet')).toEqual([]);
});

test('the statement at the cursor is the one that contains or precedes it', () => {
  const text = 'SELECT 1;\n\nSELECT 2;  ';
  expect(statementAt(text, 3)).toEqual({ from: 0, until: 8 });
  expect(statementAt(text, 10)).toEqual({ from: 0, until: 8 });
  expect(statementAt(text, text.length)).toEqual({ from: 11, until: 19 });
  expect(statementAt('', 0)).toBeUndefined();
});

test('columns are counted in code points', () => {
  const text = "SELECT 1,\n  '😀😀' x";
  expect(text.slice(offsetOf(text, 2, 8))).toBe('x');
  expect(offsetOf(text, 9, 1)).toBe(text.length);
});

test('a mark reaches to the end of a word, name or text', () => {
  expect(endOfWord('SELECT "a b" FROM', 7)).toBe(12);
  expect(endOfWord('measure_value::double)', 0)).toBe(21);
  expect(endOfWord('x', 1)).toBe(1);
});
