import { expect, test } from 'vitest';
import { OPTIONS } from '../../host/config/options.ts';
import { createProgram } from '../program.ts';
import { candidatesFor } from './candidates.ts';

const after = (...words: readonly string[]) => candidatesFor(createProgram(), words);
const valuesAfter = (...words: readonly string[]) =>
  (after(...words).fixed ?? []).map(({ value }) => value);

test('commands and subcommands complete, also after help', () => {
  expect(valuesAfter('')).toEqual(expect.arrayContaining(['serve', 'import', 'completion']));
  expect(valuesAfter('user', '')).toEqual(expect.arrayContaining(['create', 'rotate', 'help']));
  expect(valuesAfter('help', 'user', '')).toContain('create');
  expect(valuesAfter('query', 'serve', '')).not.toContain('serve');
});

test('every setting that --help shows is a flag of serve, once', () => {
  const settings = OPTIONS.map(({ name }) => name);
  expect(valuesAfter('serve', '')).toEqual([...settings, 'help'].map((name) => `--${name}`));
  expect(valuesAfter('serve', '--port', '0', '--auth=none', '--')).not.toContain('--port');
  expect(valuesAfter('serve', '--port', '0', '--auth=none', '--')).not.toContain('--auth');
});

test('only values complete after a flag and a space or an equals sign', () => {
  expect(valuesAfter('serve', '--auth', '')).toEqual(['sigv4', 'none']);
  expect(after('serve', '--auth=')).toMatchObject({ prefix: '--auth=' });
  expect(valuesAfter('serve', '--auth=')).toEqual(['sigv4', 'none']);
  expect(valuesAfter('serve', '--host', '')).toEqual([]);
  expect(valuesAfter('completion', '')).toEqual(['bash', 'zsh', 'fish']);
  expect(valuesAfter('import', '--timezone', '')).toContain('Europe/Berlin');
  expect(valuesAfter('import', '--zone', '')).toContain('Europe/Berlin');
});

test('paths complete for file and directory arguments', () => {
  expect(after('import', 'a.csv', '')).toMatchObject({ paths: 'files' });
  expect(after('serve', '--tls-cert', '')).toMatchObject({ paths: 'files' });
  expect(after('serve', '--data=')).toMatchObject({ paths: 'folders' });
  expect(after('inspect', 'log', '')).toMatchObject({ paths: 'folders' });
  expect(after('query', '')).not.toHaveProperty('paths');
});

test('names are looked up on the server that the other flags select', () => {
  const table = after('export', '--data', 'a', '--database', 'plant', '--table', '');
  expect(table).toMatchObject({ names: 'tables' });
  expect([table.given('data'), table.given('database')]).toEqual(['a', 'plant']);
  expect(after('give', '')).toMatchObject({ names: 'databases' });
  const tile = after('inspect', 'tile', 'a', '--table', '');
  expect(tile).toMatchObject({ names: 'qualified tables' });
  expect([tile.given('directory'), tile.given('data')]).toEqual(['a', undefined]);
});
