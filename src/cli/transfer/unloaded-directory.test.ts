import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { localFiles } from './local-files.ts';
import { openUnloaded } from './unloaded-directory.ts';

test('results of several queries are read together only if they have the same columns', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-unloaded-'));
  const add = (query: string, ...names: readonly string[]) => {
    const ColumnInfo = names.map((Name) => ({ Name }));
    writeFileSync(join(directory, `${query}_metadata.json`), JSON.stringify({ ColumnInfo }));
    writeFileSync(join(directory, 'results', `${query}.csv`), '2026-12-18 08:00:00,a\n');
  };
  mkdirSync(join(directory, 'results'));
  add('A', 'time', 'site');
  add('B', 'time', 'site');
  expect((await openUnloaded(localFiles, directory))?.files).toHaveLength(2);
  add('C', 'time', 'room');
  await expect(openUnloaded(localFiles, directory)).rejects.toThrow(
    /different columns, according to C_metadata.json/,
  );
  rmSync(directory, { recursive: true });
});
