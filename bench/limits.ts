/**
 * `npm run bench -- limits [--only tables|schedules] [--few N] [--many N] [--no-quotas] [--sql]`
 *
 * Measures how the cost of a table and of a scheduled query changes from `--few` to `--many` of
 * them. It then reaches the limits of tables, databases, columns and scheduled queries, unless
 * `--no-quotas` is given, and fails if one cannot be reached or is not enforced.
 *
 * The server is a real process that verifies signatures and acknowledges after fdatasync. CPU time
 * is that of the whole process, with the main thread's in parentheses.
 */
import { join } from 'node:path';
import { numberFlag, switchFlag, textFlag } from './lib/flags.ts';
import { Harness } from './lib/harness.ts';
import { describeMachine } from './lib/machine.ts';
import { measureSchedules } from './limits/schedules.ts';
import { Subject } from './limits/subject.ts';
import { measureTables } from './limits/tables.ts';

const sizes = [numberFlag('few', 1000), numberFlag('many', 10_000)];
const only = textFlag('only');
const PARTS = [
  { name: 'tables', flags: ['--clock', 'manual'], measure: measureTables },
  { name: 'schedules', flags: [], measure: measureSchedules },
].filter(({ name }) => only === undefined || only === name);
if (PARTS.length === 0) throw new Error('--only takes tables or schedules');

console.log(`machine   ${describeMachine()}`);
await Harness.run(async ({ directory }) => {
  for (const { name, flags, measure } of PARTS) {
    const subject = await Subject.start(join(directory, name), flags);
    try {
      await measure(subject, { sizes, reachesQuotas: !switchFlag('no-quotas') });
    } finally {
      await subject.stop();
    }
  }
});
