/**
 * `npm run bench -- report [--keep DIRECTORY [--resume] [--small]] [--duckdb PATH]`
 *
 * Runs the published benchmarks (report/runs.ts) one after the other, and rewrites the tables of
 * docs/benchmarks.md, of the guide to clusters and of the README, and the chart. It takes about two
 * hours on two cores, and needs root for `workers --cgroups`. If a run fails, the others still take
 * place, but no page is written.
 *
 *   --keep DIRECTORY   keeps the peers and the results of each run
 *   --resume           skips the runs whose results have been kept, and so repeats the failed ones
 *   --small            rehearses every run with little data, and writes the pages into DIRECTORY
 *   --duckdb PATH      another shell with which `cold` compares its scan
 */
import { spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { basename, join, resolve } from 'node:path';
import type { Figures } from './lib/figures.ts';
import { switchFlag, textFlag } from './lib/flags.ts';
import { Harness } from './lib/harness.ts';
import { describeMachine } from './lib/machine.ts';
import { chartOf } from './report/chart.ts';
import { headlines } from './report/headlines.ts';
import { provideRequirements } from './report/requirements.ts';
import { RUNS, type Run } from './report/runs.ts';
import { withTables } from './report/tables.ts';

const IS_SMALL = switchFlag('small');
const PAGES = ['docs/benchmarks.md', 'docs/guides/cluster.md', 'README.md'];
const CHART = 'docs/images/benchmarks.svg';
/**
 * The tables and request bodies that benchmarks leave in the kept directory. They would reuse the
 * tables, which another build may have loaded, and leave out some of their figures.
 */
const LOADED = /^(?:meters-\d+x\d+|promql-\d+-\d+|metrics-history-\d+|.+\.bodies)$/;

await Harness.run(async (harness) => {
  const keep = resolve(textFlag('keep') ?? harness.directory);
  const directory = join(keep, IS_SMALL ? 'small-figures' : 'figures');
  if (!switchFlag('resume')) rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  await provideRequirements(keep);
  const fileOf = ({ command }: Run) => join(directory, `${command.replaceAll(/\W+/g, '-')}.jsonl`);
  const outcomes = RUNS.filter((run) => !existsSync(fileOf(run))).map((run) =>
    execute(run, keep, fileOf(run)),
  );
  removeLoaded(keep);
  console.log(`\n== all runs\n${outcomes.join('\n')}\n${minutesSince(0)}  in total`);
  if (RUNS.map(fileOf).every(existsSync))
    return publish(RUNS.map(fileOf).flatMap(readFigures), directory);
  console.error('No page has been written. With --keep, --resume repeats only the failed runs.');
  process.exitCode = 1;
});

/** Creates the file only if the run succeeds. Returns a line that says how long it took. */
function execute({ command, small }: Run, keep: string, file: string): string {
  console.log(`\n== ${command}`);
  removeLoaded(keep);
  const [name, ...flags] = command.split(' ');
  const partial = `${file}.partial`;
  writeFileSync(partial, '');
  const duckdb = textFlag('duckdb');
  const args = [
    join(import.meta.dirname, `${name}.js`),
    // If a flag is repeated, the first one counts.
    ...(IS_SMALL ? small.split(' ') : []),
    ...flags,
    ...['--keep', keep, '--figures', partial],
    ...(duckdb ? ['--duckdb', duckdb] : []),
  ];
  const env = { ...process.env, AWS_EC2_METADATA_DISABLED: 'true' };
  const fromMs = performance.now();
  const { status, signal } = spawnSync(process.execPath, args, { stdio: 'inherit', env });
  // A benchmark that handles Ctrl-C exits with 130.
  if (signal === 'SIGINT' || status === 130) throw new Error('the report has been interrupted');
  if (status === 0) renameSync(partial, file);
  const outcome = `${minutesSince(fromMs)}  ${status === 0 ? '' : 'FAILED: '}${command}`;
  console.log(`== ${outcome}`);
  return outcome;
}

function minutesSince(fromMs: number): string {
  return `${((performance.now() - fromMs) / 60_000).toFixed(1).padStart(5)} min`;
}

function removeLoaded(keep: string): void {
  for (const name of readdirSync(keep).filter((each) => LOADED.test(each)))
    rmSync(join(keep, name), { recursive: true });
}

function readFigures(file: string): readonly Figures[] {
  return readFileSync(file, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
}

/** A rehearsal writes its pages into `directory`, and leaves those of the checkout alone. */
function publish(measured: readonly Figures[], directory: string): void {
  const figures = [...setup(), ...measured, ...headlines(measured)];
  const texts = new Map(
    PAGES.map((page) => [page, withTables(readFileSync(page, 'utf8'), figures)]),
  );
  for (const [page, text] of texts.set(CHART, chartOf(figures))) {
    const path = IS_SMALL ? join(directory, basename(page)) : page;
    writeFileSync(path, text);
    console.log(`wrote     ${path}`);
  }
}

function setup(): readonly Figures[] {
  const machine = describeMachine().replace(/, load .*/, '');
  return [{ table: 'setup', row: 'machine', cells: { 'measured with': machine } }];
}
