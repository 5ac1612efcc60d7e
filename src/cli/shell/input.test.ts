import { expect, test } from 'vitest';
import { InputLines } from './input.ts';

function read(...lines: readonly string[]) {
  const input = new InputLines();
  return lines.map((line) => input.add(line));
}

test('a statement ends with a semicolon, on whatever line', () => {
  const statements = ['SELECT 1\n  + 2'];
  expect(read('SELECT 1', '  + 2;')).toEqual([undefined, { kind: 'statements', statements }]);
});

test('an empty line ends a statement without a semicolon', () => {
  expect(read('', 'SELECT 1', '')).toEqual([
    undefined,
    undefined,
    { kind: 'statements', statements: ['SELECT 1'] },
  ]);
});

test('several statements on a line run one after the other', () => {
  const statements = ['SELECT 1', 'SELECT 2'];
  expect(read('SELECT 1; SELECT 2;')).toEqual([{ kind: 'statements', statements }]);
});

test('a semicolon in an unterminated string does not end the statement', () => {
  expect(read("SELECT 'a;", "b';")).toEqual([
    undefined,
    { kind: 'statements', statements: ["SELECT 'a;\nb'"] },
  ]);
});

test('a backslash begins a command, except within a string', () => {
  const leave = { kind: 'command', name: 'q', argument: '' };
  expect(read('SELECT 1,', '\\q', '2;')).toEqual([
    undefined,
    leave,
    { kind: 'statements', statements: ['SELECT 1,\n2'] },
  ]);
  expect(read('exit', 'Quit;')).toEqual([leave, leave]);
  expect(read('SELECT a AS', 'exit', ';')).toMatchObject([undefined, undefined, {}]);
  expect(read('\\d lab.runs;')).toEqual([{ kind: 'command', name: 'd', argument: 'lab.runs' }]);
  expect(read("SELECT '", "\\d';")).toMatchObject([undefined, { kind: 'statements' }]);
});

test('a semicolon ends a statement before a comment, but not inside one', () => {
  const statements = ['SELECT a -- the first;\n, b'];
  expect(read('SELECT a -- the first;', ', b; -- done')).toEqual([
    undefined,
    { kind: 'statements', statements },
  ]);
});

test('input that remains at the end is a statement, even with an open quote', () => {
  const input = new InputLines();
  expect(input.add("SELECT 'a")).toBeUndefined();
  expect(input.end()).toEqual({ kind: 'statements', statements: ["SELECT 'a"] });
  expect(input.end()).toEqual({ kind: 'statements', statements: [] });
});
