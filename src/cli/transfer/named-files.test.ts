import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import type { IgnoredInput } from '../../import/api.ts';
import { localFiles } from './local-files.ts';
import { openDirectory } from './named-files.ts';

test('every file in a directory is opened or listed as ignored', async () => {
  const table = 'time,n\n2026-12-18 08:00,1\n';
  const data = {
    'log.csv': table,
    'log.csv.1': table,
    'log.csv.2.gz': gzipSync(table),
    'site=a/0001': table,
  };
  const others = {
    '.hidden': table,
    README: 'Readings, by day.\n',
    _SUCCESS: '',
    'log.csv.3': '',
    'log.csv.bak': table,
  };
  const directory = mkdtempSync(join(tmpdir(), 'tessera-files-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const [name, content] of Object.entries({ ...data, ...others })) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), content);
  }
  const ignored: IgnoredInput[] = [];
  const opened = await openDirectory(localFiles, directory, {}, ignored);
  expect(opened.map(({ path }) => relative(directory, path))).toEqual(Object.keys(data));
  expect(opened.at(-1)?.fixed).toEqual({ site: 'a' });
  expect(ignored.map(({ location = '' }) => relative(directory, location))).toEqual(
    Object.keys(others),
  );
});
