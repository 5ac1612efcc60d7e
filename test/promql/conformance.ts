/**
 * `node test/promql/conformance.ts DIRECTORY`
 *
 * Runs scripts such as those in Prometheus's `promql/promqltest/testdata`, and prints the counts of
 * each file as a table. It needs a built checkout, and a Node.js that runs TypeScript.
 */
import { startClockedServer } from '../support/servers/clocked-server.ts';
import { type Outcome, runScripts } from './run-scripts.ts';

const VERDICTS = ['passed', 'failed', 'native', 'experimental'];
const [directory] = process.argv.slice(2);
if (directory === undefined) throw new Error('name a directory of .test files');

const clocked = await startClockedServer({ tileRows: 1_000_000 });
const outcomes = await runScripts(clocked, directory).finally(() => clocked.server.dispose());

function printRow(name: string, own: readonly Outcome[]): void {
  const counts = VERDICTS.map((each) => own.filter(({ verdict }) => verdict === each).length);
  console.log(`| ${name} | ${counts.join(' | ')} |`);
}

for (const { file, query, problem } of outcomes.filter(({ verdict }) => verdict === 'failed')) {
  console.log(`${file}:${query.line}: ${query.query}\n  ${problem}`);
  process.exitCode = 1;
}
console.log(`| file | ${VERDICTS.join(' | ')} |`);
for (const name of new Set(outcomes.map(({ file }) => file)))
  printRow(
    `\`${name}\``,
    outcomes.filter(({ file }) => file === name),
  );
printRow('all', outcomes);
