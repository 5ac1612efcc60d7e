/**
 * `npm run sim`: runs simulated cells, one for each seed, and stops at the first violation.
 *
 *     npm run sim -- --seed 7                the event trace of one run
 *     npm run sim -- --seed 1 --runs 50     fifty runs, with a line for each
 *     npm run sim -- --seed 1 --bug wal-overtrimmed --fault 'a member is killed' --fault 'hours pass'
 */
import { parseArgs } from 'node:util';
import { type CellReport, runCell } from './cell-run.ts';
import { type BugName, INJECTED_BUGS } from './injected-bugs.ts';

const USAGE =
  'usage: npm run sim -- [--seed N] [--steps N] [--runs N] [--bug NAME] [--fault NAME]…';
const HOUR_MS = 3_600_000;

function write(line: string): void {
  process.stdout.write(`${line}\n`);
}

function fail(...lines: readonly string[]): never {
  process.stderr.write(`${lines.join('\n')}\n`);
  process.exit(2);
}

function countOf(name: string, text: string): number {
  const count = Number(text);
  if (Number.isSafeInteger(count) && count >= 0) return count;
  return fail(`--${name} is no whole number: ${text}`, USAGE);
}

function textOf({ happened, simulatedMs, leaptMs, ...counts }: CellReport): string {
  const hours = ((simulatedMs + leaptMs) / HOUR_MS).toFixed(1);
  return JSON.stringify({ hours: Number(hours), simulatedMs, ...counts, happened });
}

function readOptions() {
  try {
    return parseArgs({
      options: {
        seed: { type: 'string', default: '1' },
        steps: { type: 'string', default: '100' },
        runs: { type: 'string', default: '1' },
        bug: { type: 'string' },
        fault: { type: 'string', multiple: true },
      },
    }).values;
  } catch (error) {
    return fail((error as Error).message, USAGE);
  }
}

const options = readOptions();
const bugs = Object.keys(INJECTED_BUGS) as BugName[];
const bug = bugs.find((name) => name === options.bug);
if (options.bug !== undefined && bug === undefined) {
  fail(
    'the injected bugs are:',
    ...bugs.map((name) => `${name}: ${INJECTED_BUGS[name].description}`),
  );
}
const [first, steps] = [countOf('seed', options.seed), countOf('steps', options.steps)];
const runs = countOf('runs', options.runs);
for (let seed = first; seed < first + runs; seed++) {
  const lines: string[] = [];
  const trace = runs === 1 ? write : (line: string): void => void lines.push(line);
  try {
    const startMs = process.cpuUsage().user / 1000;
    // Injected bugs are tuned to cells without roles, which also keep every fourth seed.
    const scales = bug === undefined && seed % 4 !== 0;
    const writesLate = bug === undefined || bug === 'late-hold';
    const faults = options.fault;
    const [imports, alerts] = [bug === undefined, bug === undefined && seed % 2 === 0];
    const report = await runCell({
      seed,
      steps,
      bug,
      faults,
      scales,
      writesLate,
      imports,
      alerts,
      trace,
    });
    const seconds = ((process.cpuUsage().user / 1000 - startMs) / 1000).toFixed(1);
    write(`seed ${seed}: no violation, in ${seconds} s of CPU time`);
    write(textOf(report));
  } catch (error) {
    for (const line of lines) write(line);
    write(`\nseed ${seed}, ${steps} steps: a violation\n${(error as Error).message}`);
    const named = bug === undefined ? '' : ` --bug ${bug}`;
    const faults = (options.fault ?? []).map((fault) => ` --fault '${fault}'`).join('');
    write(`\nAgain: npm run sim -- --seed ${seed} --steps ${steps}${named}${faults}`);
    process.exit(1);
  }
}
