/**
 * `npm run bench -- report [--keep DIRECTORY [--resume]]`
 *
 * Runs the published benchmarks one after the other, and rewrites the tables of docs/benchmarks.md,
 * of the guide to clusters and of the README, and the chart. It takes about two hours on two cores,
 * needs root for `workers --cgroups`, and writes nothing unless all runs succeed.
 *
 *   --keep DIRECTORY   keeps the peers, the request bodies and the results of each run
 *   --resume           skips the runs whose results have been kept
 *   --duckdb PATH      the shell with which `cold` compares its scan
 */
import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join, resolve } from 'node:path';
import type { Figures } from './lib/figures.ts';
import { switchFlag, textFlag } from './lib/flags.ts';
import { Harness } from './lib/harness.ts';
import { describeMachine } from './lib/machine.ts';
import { chartOf } from './report/chart.ts';
import { headlines } from './report/headlines.ts';
import { withTables } from './report/tables.ts';

const QUESTIONS = 'questions --rows 10000000 --questions 12 --states memory,warm,constrained';
const RUNS = [
  'dashboards --peers --hours 12 --magnetic --only victoria-metrics,questdb,chdb',
  'ingest --workloads records,lines,events --series 1000 --rows 1500000',
  'ingest --workloads remote-write --series 100000,1000000 --rows 12000000',
  'ingest --workloads otlp --series 100000 --rows 8000000',
  'loads --devices 2000 --live',
  'loads --devices 200000',
  'migration',
  `${QUESTIONS} --seed 403`,
  `${QUESTIONS} --seed 404`,
  'fleet --series 200000 --readings 64',
  'cold --objects 12',
  'cold --objects 125',
  'markets',
  'workers --cgroups',
  'retiling',
  'failovers',
  'promql --series 100000',
  'metrics-history',
  'alerts',
  'small-requests --rounds 3',
  'overload --seconds 8 --over 5',
];
/** The tables that an earlier run has loaded, perhaps with another build. */
const LOADED = /^(?:meters-200000x64|promql-100000-60|metrics-history-833)$/;

await Harness.run(async (harness) => {
  const keep = resolve(textFlag('keep') ?? harness.directory);
  const directory = join(keep, 'figures');
  if (!switchFlag('resume')) rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  for (const name of readdirSync(keep).filter((each) => LOADED.test(each)))
    rmSync(join(keep, name), { recursive: true });
  const measured = RUNS.flatMap((command) => figuresOf(command, keep, directory));
  const figures = [...setup(), ...measured, ...headlines(measured)];
  for (const page of ['docs/benchmarks.md', 'docs/guides/cluster.md', 'README.md'])
    writeFileSync(page, withTables(readFileSync(page, 'utf8'), figures));
  writeFileSync('docs/images/benchmarks.svg', chartOf(figures));
});

function figuresOf(command: string, keep: string, directory: string): readonly Figures[] {
  const file = join(directory, `${command.replaceAll(/\W+/g, '-')}.jsonl`);
  if (!existsSync(file)) {
    console.log(`\n== ${command}`);
    const [name, ...flags] = command.split(' ');
    const partial = `${file}.partial`;
    writeFileSync(partial, '');
    const program = join(import.meta.dirname, `${name}.js`);
    const duckdb = textFlag('duckdb');
    const args = [
      program,
      ...flags,
      '--keep',
      keep,
      '--figures',
      partial,
      ...(duckdb ? ['--duckdb', duckdb] : []),
    ];
    execFileSync(process.execPath, args, { stdio: 'inherit' });
    renameSync(partial, file);
  }
  return readFileSync(file, 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
}

function setup(): readonly Figures[] {
  const machine = describeMachine().replace(/, load .*/, '');
  return [{ table: 'setup', row: 'machine', cells: { 'measured with': machine } }];
}
