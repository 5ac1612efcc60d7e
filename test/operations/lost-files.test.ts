/**
 * Tests a data directory with missing files, as after an incomplete restore. Startup says in one
 * sentence what is missing and what to do, and changes nothing. The directories come from a real
 * server.
 */
import { cp, mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { someOf } from '../harness/scale.ts';
import {
  createDatabase,
  point,
  retention,
  startClockedServer,
} from '../support/servers/clocked-server.ts';
import { runCommand } from '../support/servers/tessera.ts';

let home: string;

/** The directory has 50 sealed rows, and 50 in the WAL. */
beforeAll(async () => {
  home = await mkdtemp(join(tmpdir(), 'tessera-lost-'));
  const clocked = await startClockedServer({ dataDir: join(home, 'sound') });
  const { server } = clocked;
  await fill(clocked);
  await server.stop();
});

afterAll(async () => {
  await rm(home, { recursive: true, force: true });
});

async function fill(clocked: Awaited<ReturnType<typeof startClockedServer>>): Promise<void> {
  await createDatabase(clocked.server);
  await clocked.createTable('rows', retention(1, 100));
  for (const by of ['3h', '1s']) {
    const now = await clocked.now();
    await clocked.write(
      'rows',
      Array.from({ length: 50 }, (_, at) => point('a', now - at, at)),
    );
    await clocked.advance(by);
  }
}

/** Returns a copy of the directory without the given paths. */
async function without(...paths: readonly string[]): Promise<string> {
  const directory = await mkdtemp(join(home, 'copy-'));
  await cp(join(home, 'sound'), directory, { recursive: true });
  for (const path of paths) await rm(join(directory, path), { recursive: true });
  return directory;
}

async function filesOf(directory: string): Promise<readonly string[]> {
  return (await readdir(directory, { recursive: true }))
    .filter((name) => /\.\w+$/.test(name))
    .sort();
}

async function logFiles(): Promise<readonly string[]> {
  const files = await filesOf(join(home, 'sound'));
  return files.filter((name) => name.endsWith('.log'));
}

describe('startup fails with a one-sentence reason', () => {
  test.each(
    someOf(
      [
        ['without the metadata log', ['log/metadata']],
        ['without the folder of all logs', ['log']],
        ['without the log of rows', ['log/shard-0']],
        ['without any log, in a folder of an earlier version', ['log', 'extents']],
        [
          'without the metadata log, in a folder of an earlier version',
          ['log/metadata', 'extents'],
        ],
        ['without the log of rows, in a folder of an earlier version', ['log/shard-0', 'extents']],
        [
          'without any log or object, in a folder of an earlier version',
          ['log', 'extents', 'objects'],
        ],
      ],
      2,
    ),
  )('%s', async (_, paths) => {
    const directory = await without(...paths);
    await expectRefusal(directory);
  });

  test('without any *.log file', async () => {
    await expectRefusal(await without(...(await logFiles())));
  });
});

test('inspect log detects the files that are missing from a copied directory', async () => {
  const inspect = async (directory: string) => {
    const { code, stderr } = await runCommand(['inspect', 'log', directory, '--entries', '0']);
    return { code, stderr };
  };
  expect(await inspect(await without())).toEqual({ code: 0, stderr: '' });
  for (const paths of [['log/metadata'], ['log/shard-0'], await logFiles()]) {
    expect(await inspect(await without(...paths))).toEqual({
      code: 1,
      stderr: expect.stringMatching(/^tessera: the log \S+ is not complete: .* missing\n/),
    });
  }
});

describe('a server started with the loss accepted serves the remaining data', () => {
  test.each(
    someOf(
      [
        ['sealed rows without the log of rows', ['log/shard-0'], '50'],
        ['sealed rows without any log', ['log'], '50'],
        ['all rows without the metadata log', ['log/metadata'], '100'],
        ['all rows without the snapshot of the metadata', ['objects/metadata'], '100'],
        ['nothing without metadata and snapshot', ['log/metadata', 'objects/metadata'], undefined],
      ],
      2,
    ),
  )('%s', async (_, paths, rows) => {
    const dataDir = await without(...paths);
    const objects = (await filesOf(dataDir)).filter((name) => name.endsWith('.parquet'));
    const accepted = await startClockedServer({ dataDir, args: ['--accept-loss'] });
    const count = 'SELECT count(*) FROM labs.rows';
    if (rows === undefined) {
      await createDatabase(accepted.server);
      await accepted.createTable('rows', retention(1, 100));
    } else {
      expect(await accepted.rows(count)).toEqual([[rows]]);
    }
    if (paths[0] !== 'objects/metadata') expect(accepted.server.log()).toMatch(/"level":40.* lost/);
    await accepted.write('rows', [point('new', await accepted.now(), 1)]);
    await accepted.server.stop();

    const next = await startClockedServer({ dataDir });
    expect(await next.rows(count)).toEqual([[String(Number(rows ?? 0) + 1)]]);
    const kept = (await filesOf(dataDir)).filter((name) => name.endsWith('.parquet'));
    expect(kept.length).toBe(objects.length);
    await next.server.stop();
  });
});

/** Starts the server twice, as a supervisor would. */
async function expectRefusal(directory: string): Promise<void> {
  const before = await filesOf(directory);
  for (let start = 0; start < 2; start++) {
    const flags = ['--port', '0', '--data', directory, '--log-level', 'error'];
    const { code, stderr } = await runCommand(['serve', ...flags]);
    expect(stderr).toMatch(/^tessera: the log \S+ is not complete: .* --accept-loss .*\n$/);
    expect(code).toBe(1);
    expect(await filesOf(directory)).toEqual(expect.arrayContaining([...before]));
  }
}
