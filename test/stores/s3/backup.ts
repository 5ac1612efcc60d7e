/** Tests an encrypted backup in a real S3 store that is temporarily unavailable. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import {
  clockedServerOf,
  point,
  startClockedServer,
} from '../../support/servers/clocked-server.ts';
import { runCommand, startTessera } from '../../support/servers/tessera.ts';
import { store } from '../shared-s3-server.ts';

test('a backup resumes after a store outage, and can be restored', async () => {
  const { endpoint, credentials } = store;
  await store.newBucket('backups');
  const target = 's3://backups/plant/one';
  const key = 'sixteen characters or more';
  const environment = {
    TESSERA_BACKUP_KEY: key,
    TESSERA_BACKUP_ENDPOINT: endpoint,
    TESSERA_BACKUP_ACCESS_KEY: credentials.accessKeyId,
    TESSERA_BACKUP_SECRET_KEY: credentials.secretAccessKey,
  };
  const clocked = await startClockedServer({
    args: [
      '--backup',
      target,
      '--backup-endpoint',
      endpoint,
      '--backup-key',
      key,
      '--backup-access-key',
      credentials.accessKeyId,
      '--backup-secret-key',
      credentials.secretAccessKey,
    ],
  });
  const directory = await mkdtemp(join(tmpdir(), 'tessera-'));
  try {
    const copied = () =>
      expect.poll(() => clocked.metric('tessera_backup_lag_seconds'), { timeout: 90_000 }).toBe(0);
    await clocked.createTable('kept');
    await clocked.write('kept', [point('a', await clocked.now(), 1)]);
    await copied();
    await store.kill();
    await clocked.write('kept', [point('b', await clocked.now(), 2)]);
    await store.start();
    await copied();
    await clocked.server.kill();

    expect((await runCommand(['backup', 'verify', target], environment)).code).toBe(0);
    const keyless = { ...environment, TESSERA_BACKUP_KEY: '' };
    const refused = await runCommand(['backup', 'verify', target], keyless);
    expect(refused.stderr).toContain('is encrypted; set TESSERA_BACKUP_KEY');
    const changed = { ...environment, TESSERA_BACKUP_KEY: `${key}, changed` };
    const rekeying = { ...environment, TESSERA_BACKUP_NEW_KEY: changed.TESSERA_BACKUP_KEY };
    expect((await runCommand(['backup', 'rekey', target, '--reencrypt'], rekeying)).stderr).toBe(
      '',
    );
    const into = `${directory}/restored`;
    const restore = ['backup', 'restore', target, '--into', into];
    expect((await runCommand(restore, changed)).stderr).toBe('');
    const restored = await startTessera({ dataDir: into });
    const rows = clockedServerOf(restored).rows('SELECT host FROM labs.kept ORDER BY host');
    await expect(rows).resolves.toEqual([['a'], ['b']]);
    await restored.stop();
  } finally {
    await clocked.server.dispose();
    await rm(directory, { recursive: true, force: true });
  }
});
