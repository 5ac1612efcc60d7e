/**
 * Tests backward compatibility with released versions. For each directory in `test/released`, the
 * built server opens the data that the version left and returns the same results, and every command
 * and flag of that version still exists.
 *
 *   data.tar.gz    a data directory, as that version left it
 *   answers.json   queries with their columns and rows, and calls with their expected responses
 *   flags.txt      one line each: `command: subcommand or flag`
 */
import { execFile } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { Command } from 'commander';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { stagedObjects } from '../../../src/catalog/api.ts';
import { StoredDirectory } from '../../../src/cli/inspect/stored-directory.ts';
import { createProgram } from '../../../src/cli/program.ts';
import { startClockedServer } from '../../support/servers/clocked-server.ts';
import {
  makeDataDir,
  runCommand,
  startTessera,
  type Tessera,
} from '../../support/servers/tessera.ts';

const RELEASED = join(import.meta.dirname, '..', '..', 'released');
const versions = readdirSync(RELEASED).filter((name) => name !== 'backups');

interface Answers {
  readonly queries: readonly {
    readonly sql: string;
    readonly info: unknown;
    readonly rows: unknown;
  }[];
  readonly calls: readonly {
    readonly target: string;
    readonly body: object;
    readonly answer: object;
  }[];
}

interface Page {
  readonly ColumnInfo?: unknown;
  readonly Rows?: readonly unknown[];
  readonly NextToken?: string;
}

test('there is a released version', () => {
  expect(versions.length).toBeGreaterThan(0);
});

describe.each(versions)('version %s', (version) => {
  let server: Tessera;
  let answers: Answers;

  beforeAll(async () => {
    const dataDir = await makeDataDir();
    const archive = join(RELEASED, version, 'data.tar.gz');
    await promisify(execFile)('tar', ['-xzf', archive, '-C', dataDir]);
    answers = JSON.parse(await readFile(join(RELEASED, version, 'answers.json'), 'utf8'));
    server = await startTessera({ dataDir, args: ['--auth', 'none'] });
  });

  afterAll(async () => {
    await server?.dispose();
  });

  async function call(target: string, body: object): Promise<object> {
    const response = await fetch(server.url, {
      method: 'POST',
      headers: {
        'content-type': 'application/x-amz-json-1.0',
        'x-amz-target': `Timestream_20181101.${target}`,
      },
      body: JSON.stringify(body),
    });
    return (await response.json()) as object;
  }

  async function ask(sql: string): Promise<{ readonly info: unknown; readonly rows: unknown }> {
    const rows: unknown[] = [];
    let page: Page = {};
    do {
      const { NextToken } = page;
      page = await call('Query', { QueryString: sql, ...(NextToken && { NextToken }) });
      if (page.Rows === undefined) throw new Error(`${sql}: ${JSON.stringify(page)}`);
      rows.push(...page.Rows);
    } while (page.NextToken !== undefined);
    return { info: page.ColumnInfo, rows };
  }

  test('returns the same result as that version for every query on its data', async () => {
    expect(answers.queries.length).toBeGreaterThan(0);
    for (const { sql, info, rows } of answers.queries) {
      expect.soft(await ask(sql), sql).toEqual({ info, rows });
    }
  });

  test('returns what that version returned for every other call', async () => {
    for (const { target, body, answer } of answers.calls) {
      expect.soft(await call(target, body), target).toMatchObject(answer);
    }
  });

  if (version === 'key-twice')
    test('names a table that holds a key twice', async () => {
      const { stdout } = await runCommand(['doctor', '--data', server.dataDir]);
      expect(stdout).toContain('A primary key can occur twice in k7.readings');
    });

  // The server was killed while a task read the second of three files, which was then deleted.
  if (version === 'load-files')
    test('resumes a batch load with the files that it had recorded', async () => {
      const [{ body }] = answers.calls as [Answers['calls'][number]];
      const ProgressReport = { RecordsIngested: 4, FileFailures: 1 };
      await expect
        .poll(() => call('DescribeBatchLoadTask', body))
        .toMatchObject({ BatchLoadTaskDescription: { TaskStatus: 'FAILED', ProgressReport } });
      const { rows } = await ask('SELECT count(*) FROM released.loaded');
      expect(rows).toEqual([{ Data: [{ ScalarValue: '4' }] }]);
    });

  if (version === 'import-records')
    test('skips the rows of a file that it has imported, although they are gone', async () => {
      const file = join(server.dataDir, 'renamed.csv');
      const rows = [1, 2, 2, 3, 4].map(
        (amount) => `2026-12-18T08:00:0${amount}Z,north,${amount}\n`,
      );
      await writeFile(file, `time,site,amount\n${rows.join('')}`);
      await call('Query', { QueryString: 'DELETE FROM released.sales WHERE amount < 3' });
      const own = ['--progress', `${file}.json`, '--rejected', `${file}.rejected`];
      const target = ['--table', 'released.sales', '--data', server.dataDir];
      const { stderr } = await runCommand(['import', file, ...target, ...own]);
      expect(stderr).toContain('1 row in released.sales, 4 imported before');
    });

  test('has every command and flag of that version', async () => {
    const lines = (await readFile(join(RELEASED, version, 'flags.txt'), 'utf8')).trim().split('\n');
    const missing = lines.filter((line) => {
      const [command = '', name = ''] = line.split(/: ?/);
      return !new RegExp(`(^|[\\s,])${name}([\\s,]|$)`, 'm').test(helpOf(command));
    });
    expect(missing).toEqual([]);
  });
});

test('inspect counts the objects that a crashed mutation has staged as live', async () => {
  const dataDir = await makeDataDir();
  onTestFinished(() => rm(dataDir, { recursive: true, force: true }));
  const archive = join(RELEASED, 'staged-changes', 'data.tar.gz');
  await promisify(execFile)('tar', ['-xzf', archive, '-C', dataDir]);
  const { state } = await (await StoredDirectory.open(dataDir)).catalog();
  const staged = [...state.staged.values()].flatMap((each) => stagedObjects(state, each));
  expect(staged.length).toBeGreaterThan(0);
  const { code, stdout } = await runCommand(['inspect', 'objects', dataDir, '--json']);
  const lines = stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  const live = lines.filter((line) => line.state === 'live').map(({ key }) => key);
  expect([code, live]).toEqual([0, expect.arrayContaining(staged.map(({ key }) => key))]);
});

test('rows that a shortened retention has hidden come back after an upgrade', async () => {
  const dataDir = await makeDataDir();
  const archive = join(RELEASED, 'paused-expiry', 'data.tar.gz');
  await promisify(execFile)('tar', ['-xzf', archive, '-C', dataDir]);
  const { state } = await (await StoredDirectory.open(dataDir)).catalog();
  const paused = [...state.tables.values()].filter((table) => table.expiryResumesMs !== undefined);
  expect(paused.map(({ name }) => name).sort()).toEqual(['shortened', 'shortened_later']);
  const startMs = Math.min(...paused.map((table) => table.expiryResumesMs!)) - 3_600_000;
  const clocked = await startClockedServer({ dataDir, args: ['--clock-start', `${startMs}`] });
  onTestFinished(async () => {
    await clocked.server.kill();
    await rm(dataDir, { recursive: true, force: true });
  });
  await clocked.advance('30m');
  for (const { name } of paused) {
    await clocked.rows(`ALTER TABLE released.${name} SET PROPERTIES retention = 300d`);
    expect(await clocked.rows(`SELECT count(*) FROM released.${name}`)).toEqual([['1']]);
  }
});

/** Each of thousands of flags asks for the help of its command. */
const helps = new Map<string, string>();

function helpOf(words: string): string {
  if (!helps.has(words)) {
    let command: Command | undefined = createProgram();
    for (const word of words.split(' ').filter((each) => each !== ''))
      command = command?.commands.find((each) => each.name() === word);
    helps.set(words, command?.helpInformation() ?? '');
  }
  return helps.get(words)!;
}
