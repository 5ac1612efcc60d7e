/**
 * Backups of every released format are restored, and their servers continue them. Each archive in
 * `test/released/backups` has a stopped server's `data` directory and its `target`, with a table of
 * five rows: two in an object, and three in the WAL.
 */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { clockedServerOf, point } from '../../support/servers/clocked-server.ts';
import { makeDataDir, runCommand, startTessera } from '../../support/servers/tessera.ts';

const FIXTURES = join(import.meta.dirname, '..', '..', 'released', 'backups');
const PASSPHRASE = 'the passphrase of the fixture';

test.each(readdirSync(FIXTURES))('%s is restored and continued', async (name) => {
  const root = await makeDataDir();
  onTestFinished(() => rm(root, { recursive: true, force: true }));
  execFileSync('tar', ['-xzf', join(FIXTURES, name), '-C', root]);
  const target = `${root}/target`;
  let passphrase = name.includes('encrypted') ? PASSPHRASE : '';
  const backup = (flags: readonly string[], environment = {}) =>
    runCommand(['backup', flags[0]!, target, ...flags.slice(1)], {
      TESSERA_BACKUP_KEY: passphrase,
      ...environment,
    });
  const serve = async (directory: string) => {
    const args = ['--backup', target, '--backup-key', passphrase, '--backup-keep', '99999d'];
    const server = await startTessera({ dataDir: `${root}/${directory}`, args });
    onTestFinished(() => server.kill());
    return clockedServerOf(server, 'life');
  };

  const restored = await backup(['restore', '--into', `${root}/restored`]);
  expect(restored.stdout, restored.stderr).toContain('1 table, 5 rows');
  const [, at = ''] = /time +(\S+)/.exec(restored.stdout) ?? [];
  const copy = await serve('restored');
  expect(await copy.rows('SELECT sum(measure_value::bigint) FROM life.rows')).toEqual([['15']]);
  expect(await copy.server.stop()).toBe(0);

  const original = await serve('data');
  await original.write('rows', [point('new', Date.now(), 6)]);
  expect(await original.server.stop()).toBe(0);
  expect(JSON.parse(readFileSync(`${target}/repository.json`, 'utf8')).v).toBe(2);
  // The original has continued its timeline, and the restored copy has started a new one.
  expect(readdirSync(`${target}/points`)).toHaveLength(2);

  const rekeyed = await backup(['rekey'], { TESSERA_BACKUP_NEW_KEY: 'a new passphrase for it' });
  expect(rekeyed.stderr).toBe('');
  passphrase = 'a new passphrase for it';
  expect(await backup(['verify'])).toMatchObject({
    stdout: expect.stringContaining(' 6 rows'),
    stderr: '',
  });
  expect((await backup(['verify', '--at', at])).stdout).toContain(' 5 rows');
});
