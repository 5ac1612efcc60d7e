/**
 * Follows each piece of the importer's advice, and checks that it leads to the right table.
 * The flags are taken from the message, so advice that is reworded is still the one that is tested.
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { someOf } from '../../harness/scale.ts';
import { zipOf } from '../../support/inputs/packed-files.ts';
import {
  type ClockedServer,
  retention,
  startClockedServer,
} from '../../support/servers/clocked-server.ts';
import { withoutOverridden } from '../../support/servers/server-flags.ts';
import { runCommand } from '../../support/servers/tessera.ts';

let clocked: ClockedServer;
beforeAll(async () => {
  clocked = await startClockedServer({});
});
afterAll(() => clocked?.server.dispose());

interface Advice {
  /** The text of `a.csv`, or of several files. */
  readonly files: string | Buffer | Readonly<Record<string, string>>;
  readonly flags?: string;
  /** Finds the advice. Its groups are added to the command line. */
  readonly advice: RegExp;
  /** What the user has to supply. */
  readonly value?: string;
  /** Whether the advice is for a new table, or for the same one after an undo. */
  readonly again?: 'new table' | 'undo';
  /** `$` is the table. */
  readonly query: string;
  readonly rows: string;
}

const [T1, T2, T3] = [1, 2, 3].map((day) => `2025-07-2${day} 08:00`);
const COUNT = 'SELECT count(*) FROM $';
const HOUR = 'SELECT min(hour(time)) FROM $';
const DATE = 'SELECT min(CAST(CAST(time AS date) AS varchar)) FROM $';
const TWO_HEADERS = 'place,kw\nhall,load\na,1.5\nb,2.5\n';
const TWO_TABLES = `time,a\n${T1},1\n${T2},2\nStart,volts\n${T3},230\n`;
const LONGER_TABLE = `time,a\n${T1},1\n${T2},2\n\ntime,volts\n${T1},230\n${T2},230\n${T3},230\n`;
const BLOCKS = `Sensor,a\ntime,v\n${T1},1\n${T2},2\nSensor,b\ntime,v\n${T3},4\n`;
const WORDS = `time,v\n${T1},1\n${T2},ERR\n${T3},ERR\n${[4, 5, 6, 7].map((day) => `2025-07-2${day},1\n`).join('')}`;
const LEVELS = `time,level,v\n${T1},1,4.5\n${T1},2,2.5\n`;
const LIST = 'device,installed,kw\na,2020-01-01,1.5\nb,,2.5\n';
const SLOTS = 'date,00:00,08:00,16:00\n2025-07-21,1.5,2.5,3.5\n';
const LOGGERS = { 'a.csv': `time,id,v\n${T1},1,1.5\n`, 'b.csv': `time,id,v\n${T1},1,2.5\n` };

// biome-ignore format: a table
const ADVICE: Readonly<Record<string, Advice>> = {
  'names for a file without a header': { files: `${T1},1\n${T2},2\n`, advice: /give these with (--columns)/, value: 'time,v', query: 'SELECT sum(v) FROM $', rows: '3' },
  'a header of numbers': { files: '1,2024\n5,1.5\n6,2.5\n', advice: /use (--header-line 1) if/, value: '--key 1', query: 'SELECT sum("2024") FROM $', rows: '4.0' },
  'the second of two headers': { files: TWO_HEADERS, advice: /Use (--header-line 2) if/, value: '--key hall', query: 'SELECT sum(load) FROM $', rows: '4.0' },
  'a row that looks like a header': { files: TWO_HEADERS, advice: /or (--header-line 1 --row-lines 2) if it is a row/, value: '--key place --measures kw:varchar', query: COUNT, rows: '3' },
  'a description that looks like a header': { files: TWO_HEADERS, advice: /or (--header-line 1 --row-lines 3) if it describes/, value: '--key place', query: 'SELECT sum(kw) FROM $', rows: '4.0' },
  'metadata that looks like a row': { files: 'Station,7\n\ndevice,kw\na,1\nb,2\n', flags: '--key device', advice: /Use (--header-line 3) to leave out/, query: COUNT, rows: '2' },
  'a title that is the header': { files: `when,v\ntime,a\n${T1},1\n`, advice: /above the header \(override with (--header-line)\)/, value: '1', again: 'new table', query: 'SELECT sum(v) FROM $', rows: '1' },
  'units that are a row': { files: 'unit,symbol\nm,m\nfeet,3\nmiles,5\n', flags: '--key unit --measures symbol:varchar', advice: /below the header \(override with (--row-lines 2)\)/, query: COUNT, rows: '3' },
  'a different table': { files: `time,a\n${T1},1\n${T2},2\n\nat,b,c\n${T1},5,6\n`, advice: /different table \(override with (--header-line 5)\)/, again: 'new table', query: 'SELECT sum(c) FROM $', rows: '6' },
  'the table above a line': { files: TWO_TABLES, advice: /or (--row-lines 2-3) for the table above/, query: 'SELECT sum(a) FROM $', rows: '3' },
  'the table below a line': { files: TWO_TABLES, advice: /or (--header-line 4) for the table below/, query: 'SELECT sum(volts) FROM $', rows: '230' },
  'a row between others that looks like a header': { files: 'id,kw\na,1\nb,2\n\nc,off\nd,4\ne,5\n', flags: '--key id --measures kw:varchar', advice: /Use (--row-lines 2) if it is a row/, query: COUNT, rows: '5' },
  'the longer of two tables': { files: LONGER_TABLE, advice: /Use (--header-line 5) for the longer/, query: 'SELECT sum(volts) FROM $', rows: '690' },
  'the first of two tables': { files: LONGER_TABLE, advice: /or (--header-line 1) for the first/, query: 'SELECT sum(a) FROM $', rows: '3' },
  'last values without a name': { files: `time,a\n${T1},1,2\n${T2},3,4\n`, advice: /Use (--header-line 1 --columns \S+) if the last/, query: 'SELECT sum(a) FROM $', rows: '4' },
  'first values without a name': { files: 'id,a\nx,1,7\ny,2,8\n', flags: '--key id', advice: /or (--header-line 1 --columns \S+) if the first/, query: 'SELECT sum(a) FROM $', rows: '15' },
  'names with blanks between blanks': { files: 'date air temp\n2025-07-21 1\n2025-07-22 3\n', advice: /a name with (--header-line 1 --columns)/, value: 'date,air', query: 'SELECT sum(air) FROM $', rows: '4' },
  'the block of one sensor': { files: BLOCKS, advice: /Use (--header-line 2 --row-lines 3-4) for the block/, value: '--dimensions sensor=a', query: 'SELECT sum(v) FROM $', rows: '3' },
  'blocks of one series': { files: BLOCKS, advice: /or (--header-line 2 --row-lines 3) if all/, query: 'SELECT sum(v) FROM $', rows: '7' },
  'only short rows': { files: `time,a,b\n${T1},1\n${T2},3\n`, advice: /Use (--short-rows)/, query: 'SELECT sum(a) FROM $', rows: '4' },
  'short rows': { files: `time,a,b\n${T1},1,2\n${T2},3\n${T3},5,6\n`, advice: /use (--short-rows)/, query: 'SELECT sum(a) FROM $', rows: '9' },
  'mostly short rows': { files: 'id,a,b\nx,1\ny,3\nz,5,6\n', flags: '--key id', advice: /use (--short-rows)/, query: 'SELECT sum(a), sum(b) FROM $', rows: '9,6' },
  'a guessed encoding': { files: Buffer.from(`time,site,v\n${T1},K\xf6ln,1\n`, 'latin1'), advice: /guessed; override with (--encoding)/, value: 'windows-1251', again: 'new table', query: 'SELECT site FROM $', rows: 'Kцln' },
  'a zone other than UTC': { files: `time,v\n${T1},1\n`, advice: /in UTC \(override with (--timezone)\)/, value: '+02:00', again: 'undo', query: HOUR, rows: '6' },
  'an unclear zone in a name': { files: `local time,v\n${T1},1\n`, advice: /as in (--timezone \S+)\./, query: HOUR, rows: '6' },
  'an unclear zone above the header': { files: `Time zone: local\ntime,v\n${T1},1\n`, advice: /Use (--timezone)\./, value: '+02:00', query: HOUR, rows: '6' },
  'files in different zones': { files: { 'a.csv': `UTC offset,1\ntime,v,w\n${T1},1,1\n`, 'b.csv': `UTC offset,2\ntime,v,w\n${T2},1,1\n` }, advice: /or use (--timezone)\./, value: '+03:00', query: HOUR, rows: '5' },
  'the unit of a column of offsets': { files: `time,tz_offset,v\n${T1},60,1\n`, advice: /Use (--timezone-column tz_offset:minutes) /, query: HOUR, rows: '7' },
  'the order of day and month': { files: 'time,v\n01/02/2025,1\n', advice: /or (--time-format mdy)/, query: DATE, rows: '2025-01-02' },
  'one of two time columns': { files: `sent,seen,v\n${T1},${T2},1\n`, advice: /or (--time seen)/, query: DATE, rows: '2025-07-22' },
  'another time column than an unreadable one': { files: 'time,at,v\nsoon,1753084800,1\n', advice: /another column with (--time)/, value: 'at', query: DATE, rows: '2025-07-21' },
  'the meaning of numbered hours': { files: `date,hour,v\n${Array.from({ length: 24 }, (_, at) => `2025-07-21,${at + 1},1\n`).join('')}`, advice: /(--time-of-day-format ending)/, query: "SELECT count(*) FROM $ WHERE day(time) = 21", rows: '24' },
  'the hour that comes twice': { files: 'time,v\n2024-10-26 02:30,1\n2024-10-27 02:30,2\n', flags: '--timezone Europe/Berlin', advice: /(--repeated-hour second)/, query: 'SELECT hour(time) FROM $ WHERE v = 2', rows: '1' },
  'the decimal mark': { files: `time;v\n${T1};1.234\n`, advice: /or (--decimal ',')/, query: 'SELECT v FROM $', rows: '1234' },
  'a word that means no value': { files: WORDS, advice: /Use (--missing ERR)/, query: 'SELECT sum(v) FROM $', rows: '5' },
  'a word that is a value': { files: WORDS, advice: /or (--measures v:varchar)/, query: 'SELECT count(v) FROM $', rows: '7' },
  'different units, left out': { files: `time,v,w\n${T1},950 MiB,1\n${T2},1.2 GiB,2\n`, advice: /or (--skip v)/, query: 'SELECT sum(w) FROM $', rows: '3' },
  'numbers of which some have a unit': { files: `time,v\n${T1},9 ms\n${T2},12 ms\n${T3},5\n`, advice: /(--measures v:double)/, query: 'SELECT sum(v) FROM $', rows: '26.0' },
  'ids that have lost digits': { files: `time,device_id,v\n${T1},1.2E+12,1\n`, advice: /(--dimensions device_id)/, query: COUNT, rows: '1' },
  'a marker that is a value': { files: `time,v\n${T1},-999\n${T2},1\n${T3},2\n`, advice: /override with (--not-missing -999)/, query: 'SELECT sum(v) FROM $', rows: '-996' },
  'a number that is a marker': { files: `time,v\n${T1},-999\n${T2},-500\n`, flags: '--measures v:bigint', advice: /override with (--missing -999)/, again: 'undo', query: 'SELECT sum(v) FROM $', rows: '-500' },
  'codes that are numbers': { files: `time,note,v\n${T1},007,1\n`, advice: /override with (--measures note:double)/, again: 'undo', query: 'SELECT note FROM $', rows: '7.0' },
  'row numbers': { files: `,time,v\n0,${T1},1\n1,${T2},1\n`, advice: /override with (--measures column_1)/, again: 'undo', query: 'SELECT sum(column_1) FROM $', rows: '1' },
  'a column without values': { files: `time,v,w\n${T1},1,NA\n`, advice: /override with (--measures w:varchar)/, again: 'undo', query: 'SELECT w FROM $', rows: 'NA' },
  'too many columns': { files: `time,${Array.from({ length: 1025 }, (_, at) => `c${at}`)}\n${T1},${new Array(1025).fill(1)}\n`, advice: /with (--skip)/, value: 'c0', query: 'SELECT c1024 FROM $', rows: '1' },
  'columns for the times of day': { files: SLOTS, advice: /override with (--no-unpivot)/, again: 'new table', query: COUNT, rows: '1' },
  'a list without times': { files: 'device,kw\na,1\nb,2\n', advice: /as in (--key device)/, query: COUNT, rows: '2' },
  'a list whose date is taken for its time': { files: LIST, advice: /new\ntable with (--key)/, value: 'device', again: 'new table', query: COUNT, rows: '2' },
  'a guessed time that is right': { files: 'installed,kw\n2020-01-01,1.5\n', advice: /use (--time installed)/, query: COUNT, rows: '1' },
  'a key that repeats': { files: 'name,level,v\na,warn,1\na,fail,2\n', flags: '--key name', advice: /more columns in (--key)/, value: 'name,level', again: 'new table', query: COUNT, rows: '2' },
  'series that nothing tells apart': { files: LEVELS, advice: /apart with (--dimensions)/, value: 'level', again: 'undo', query: COUNT, rows: '2' },
  'events at one time': { files: LEVELS, advice: /repeat it with (--append-only)/, again: 'undo', query: COUNT, rows: '2' },
  'equal rows': { files: `time,v\n${T1},1\n${T1},1\n`, advice: /repeat it with (--append-only)/, again: 'undo', query: COUNT, rows: '2' },
  'conflicts that a dry run finds': { files: LEVELS, flags: '--dry-run', advice: /use (--append-only)/, query: COUNT, rows: '2' },
  'files of several loggers': { files: LOGGERS, advice: /Use (--file-dimension file)/, query: 'SELECT count(DISTINCT file) FROM $', rows: '2' },
};

/** Splits a command line whose values have no spaces. */
const wordsOf = (text = '') => text.replaceAll("'", '').split(' ').filter(Boolean);

let tables = 0;
const newTable = () => `labs.table_${++tables}`;

function saved(files: Advice['files']): string {
  const directory = join(clocked.server.dataDir, `files-${++tables}`);
  mkdirSync(directory);
  const all = typeof files === 'string' || Buffer.isBuffer(files) ? { 'a.csv': files } : files;
  for (const [name, text] of Object.entries(all)) writeFileSync(join(directory, name), text);
  return directory;
}

/** The arguments of all commands that have ended with exit code 0. */
const succeeded = new Set<string>();

async function command(args: readonly string[]) {
  const result = await runCommand([...args, '--data', clocked.server.dataDir]);
  if (result.code === 0) for (const arg of args) succeeded.add(arg);
  return result;
}

function run(path: string, table: string, flags: readonly string[], creates = true) {
  const own = ['--progress', `${path}.progress`, '--rejected', `${path}.rejected`];
  const target = ['--table', table, ...(creates ? ['--create'] : [])];
  return command(['import', path, ...target, ...own, ...flags]);
}

/** Runs the `--undo` command that an import has printed. */
async function undo(output: string): Promise<void> {
  const { code } = await command(wordsOf(/To undo: tessera (.*)/.exec(output)?.[1]));
  expect(code).toBe(0);
}

async function answer(query: string, table: string): Promise<string> {
  return (await clocked.rows(query.replace('$', table))).join(';');
}

const followed = someOf(Object.entries(ADVICE), 12);

test.each(followed)('%s', async (_, advice) => {
  const [path, flags] = [saved(advice.files), wordsOf(advice.flags)];
  let table = newTable();
  const { stderr } = await run(path, table, flags);
  expect(stderr).toMatch(advice.advice);
  if (advice.again === 'undo') await undo(stderr);
  if (advice.again === 'new table') table = newTable();
  const added = wordsOf(`${advice.advice.exec(stderr)?.[1]} ${advice.value ?? ''}`);
  // A flag that the advice names again takes the place of the earlier one.
  const all = withoutOverridden([...flags.filter((each) => each !== '--dry-run'), ...added]);
  const second = await run(path, table, all);
  expect(second.code, second.stderr).toBe(0);
  expect(await answer(advice.query, table)).toBe(advice.rows);
});

test('a table that does not exist, and rows that correct stored ones', async () => {
  const [table, path] = [newTable(), saved(`time,v\n${T1},2\n`)];
  expect((await run(path, table, [], false)).stderr).toContain('--create creates both');
  await run(saved(`time,v\n${T1},1\n`), table, []);
  expect((await run(path, table, [])).stderr).toContain('use --replace');
  expect((await run(path, table, ['--replace'])).code).toBe(0);
  expect(await answer('SELECT v FROM $', table)).toBe('2');
});

test('one table of an archive', async () => {
  const [table, archive] = [newTable(), join(saved({}), 'all.zip')];
  writeFileSync(archive, zipOf({ 'a.csv': `time,v\n${T1},2\n`, 'b.csv': `time,w\n${T1},3\n` }));
  const { stderr } = await run(archive, table, []);
  const named = /Name one, as in (\S+\.csv)/.exec(stderr)![1]!;
  const flags = ['--data', clocked.server.dataDir, '--table', table, '--create'];
  const own = ['--progress', `${archive}.progress`, '--rejected', `${archive}.rejected`];
  expect(await runCommand(['import', named, ...flags, ...own])).toMatchObject({ code: 0 });
  expect(await answer('SELECT v FROM $', table)).toBe('2');
});

test('the member of a JSON object that has the rows', async () => {
  const rows = [T1, T2].map((time) => ({ time, v: 2 }));
  const whole = { page: 1, result: { 'all-rows': rows } };
  const table = newTable();
  const { stderr } = await run(saved({ 'a.json': JSON.stringify(whole) }), table, []);
  // In a path of jq, a name that is no identifier needs quotes.
  const path = /jq '((?:\.[A-Za-z_]\w*|\."[^"]*")+)'/.exec(stderr)![1]!;
  const names = [...path.matchAll(/\.(?:"([^"]*)"|(\w+))/g)].map(
    ([, quoted, plain]) => quoted ?? plain!,
  );
  const member = names.reduce((value, name) => Object(value)[name], whole as unknown);
  expect((await run(saved({ 'a.json': JSON.stringify(member) }), table, [])).code).toBe(0);
  expect(await answer('SELECT sum(v) FROM $', table)).toBe('4');
});

test('the statement that makes a table append-only', async () => {
  const [table, path] = [newTable(), saved(`time,v\n${T1},2\n`)];
  await run(saved(`time,v\n${T1},1\n`), table, []);
  const { stderr } = await run(path, table, ['--append-only']);
  await clocked.rows(/run (ALTER TABLE .*)/.exec(stderr)![1]!);
  expect((await run(path, table, ['--append-only'])).code).toBe(0);
  expect(await answer('SELECT sum(v) FROM $', table)).toBe('3');
});

test('the statement that frees the type of a column', async () => {
  const [table, path] = [newTable(), saved(`time,v\n${T2},high\n`)];
  await run(saved(`time,v\n${T1},1\n`), table, []);
  const flags = ['--measures', 'v:varchar'];
  const { stderr } = await run(path, table, flags);
  await clocked.rows(/^ {2}(ALTER TABLE .*)/m.exec(stderr)![1]!);
  expect((await run(path, table, flags)).code).toBe(0);
  expect(await answer('SELECT max(v) FROM $', table)).toBe('high');
});

test('the setting that lets a table take old rows', async () => {
  await clocked.createTable('recent', retention(1, 3650));
  const path = saved(`time,v\n${T1},1\n`);
  expect((await run(path, 'labs.recent', [])).stderr).toContain(
    '--magnetic-store-write-properties EnableMagneticStoreWrites=true',
  );
  const MagneticStoreWriteProperties = { EnableMagneticStoreWrites: true };
  await clocked.updateTable('recent', { MagneticStoreWriteProperties });
  expect((await run(path, 'labs.recent', [])).code).toBe(0);
});

test.each([
  [/--replace-import \w+/, '7'],
  [/--as-new/, '10'],
])('a file that shares rows with an earlier import: %s', async (advice, sum) => {
  const table = newTable();
  await run(saved(`time,v\n${T1},1\n${T2},2\n`), table, ['--append-only']);
  const path = saved(`time,v\n${T1},1\n${T2},6\n`);
  const { stderr } = await run(path, table, []);
  expect((await run(path, table, wordsOf(advice.exec(stderr)![0]))).code).toBe(0);
  expect(await answer('SELECT sum(v) FROM $', table)).toBe(sum);
});

// It depends on the tests above, and so has to be the last one.
test('every flag that a message of the importer names has been followed successfully', () => {
  const flagsIn = (text: string) => text.match(/(?<![\w(-])--(?!depth)[a-z][a-z-]+/g) ?? [];
  const sources = [
    ...readdirSync('src/import', { recursive: true }).map((name) => `src/import/${name}`),
    ...['describe-layout', 'describe-mapping', 'dry-run', 'plan-import', 'run-import'].map(
      (name) => `src/cli/transfer/${name}.ts`,
    ),
  ].filter((path) => /(?<!\.test)\.ts$/.test(path));
  const named = sources.flatMap((path) =>
    flagsIn(readFileSync(path, 'utf8').replace(/\/\*[\s\S]*?\*\/|\/\/ .*/g, '')),
  );
  // The first two are named as reasons, and the others belong to the AWS CLI.
  const others = [
    ...['--measure-name', '--compatible-with'],
    ...['--database-name', '--table-name', '--magnetic-store-write-properties'],
  ];
  // A run that is scaled down relies on the cases that it has left out.
  const leftOut = Object.entries(ADVICE).filter(
    ([name]) => !followed.some(([own]) => own === name),
  );
  const trusted = leftOut.flatMap(([, { advice, flags, value }]) =>
    `${advice.source} ${flags} ${value}`.match(/--[a-z-]+/g),
  );
  const covered = new Set([...succeeded, ...trusted, ...others]);
  expect(named.filter((flag) => !covered.has(flag))).toEqual([]);
});
