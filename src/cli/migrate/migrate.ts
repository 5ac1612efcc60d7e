/**
 * `tessera import timestream`: brings a server up to date with an Amazon Timestream account, or
 * with another Timestream-compatible server, and shows that nothing is missing.
 *
 *     databases ─► tables ─► scheduled queries ─► users ─► missed runs ─► verdict and report
 *
 * Every step first looks at both sides, so the command is always safe to repeat. Nothing in its
 * work directory affects a later run.
 */
import { join } from 'node:path';
import type { ScheduledQueryDescription } from '@aws-sdk/client-timestream-query';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { randomId } from '../../host/random-id.ts';
import { printTarget } from '../client.ts';
import type { TableName } from '../demo/write.ts';
import { ensureDatabase } from '../ensure-database.ts';
import { EXIT, exitWith } from '../exit.ts';
import type { TimestreamFlags } from '../flags.ts';
import { stagingBuckets } from '../transfer/bucket-inputs.ts';
import { CONNECTIONS_MAX, timeOf, usage, wholeNumber } from '../transfer/import-flags.ts';
import { conclude, isComplete, printLines, Remarks } from '../transfer/verdict.ts';
import { copyDatabase, describeDatabase } from './copy-database.ts';
import type { CopyOptions } from './copy-rows.ts';
import {
  copySchedules,
  describeQueries,
  holdsResults,
  inputTables,
  type QueryPair,
  selectedQueries,
  writesTo,
} from './copy-schedules.ts';
import { type CopiedTable, copyTable } from './copy-table.ts';
import { requireDistinctSides } from './distinct-sides.ts';
import { printPlan } from './dry-run.ts';
import { Fingerprint } from './fingerprint.ts';
import { repeatRuns } from './repeat-runs.ts';
import { type Selection, select } from './selection.ts';
import { explainOnSide, openSides, type Sides } from './sides.ts';
import type { TableEvidence } from './table-evidence.ts';
import { ALL_TIME, LOAD_PREFIX } from './table-pair.ts';
import { Unloader } from './unload.ts';

const ID_LENGTH = 12;

export async function importTimestream(flags: TimestreamFlags): Promise<void> {
  let sides: Sides | undefined;
  try {
    sides = openSides(flags);
    process.exitCode = await new Migration(sides, flags, await optionsOf(flags, sides)).run();
  } catch (error) {
    if (sides === undefined) throw error;
    exitWith(explainOnSide(error, sides.target.server));
  }
}

async function optionsOf(flags: TimestreamFlags, { source }: Sides): Promise<CopyOptions> {
  const { from, staging, dryRun: isDryRun = false } = flags;
  if (flags.cutOver && isDryRun) throw usage('give either --cut-over or --dry-run');
  if (flags.cutOver && from !== undefined)
    throw usage('a cut-over has to find the first row of a switched application; omit --from');
  const load = LOAD_PREFIX + randomId(ID_LENGTH);
  return {
    span: from === undefined ? ALL_TIME : { ...ALL_TIME, from: timeOf('--from', from) },
    load,
    fingerprint: new Fingerprint(load),
    workDir: flags.work,
    connections: wholeNumber('--connections', flags.connections, CONNECTIONS_MAX),
    unloader:
      staging === undefined
        ? undefined
        : new Unloader(await stagingBuckets(staging, flags, source.server), staging),
    conflicts: flags.conflicts,
    isDryRun,
  };
}

class Migration {
  readonly #sides: Sides;
  readonly #flags: TimestreamFlags;
  readonly #options: CopyOptions;
  readonly #remarks = new Remarks();
  readonly #startedAt = new Date().toISOString();

  constructor(sides: Sides, flags: TimestreamFlags, options: CopyOptions) {
    this.#sides = sides;
    this.#flags = flags;
    this.#options = options;
  }

  /** Returns the exit code. */
  async run(): Promise<number> {
    const [sides, flags, remarks] = [this.#sides, this.#flags, this.#remarks];
    const { source, target } = sides;
    const { isDryRun } = this.#options;
    const selection = await select(source, flags.only, remarks);
    let tags = 0;
    if (!isDryRun) {
      printLines([`${selection.tables.length} tables are copied from ${source.server.url}.`]);
      printTarget(target.server);
      await ensureDatabase(target.write, selection.databases[0]!);
    }
    await requireDistinctSides(selection.databases[0]!, sides);
    if (!isDryRun) for (const name of selection.databases) tags += await copyDatabase(name, sides);
    const startedMs = await target.nowMs();
    const queries = await selectedQueries(source, selection, remarks);
    const tables = await this.#copyTables(selection.tables, queries);
    const evidence = [...tables.values()].flatMap((table) => table.evidence);
    if (isDryRun) {
      remarks.notes.push(`${queries.length} scheduled queries would be copied.`);
      await this.#copyUsers(selection);
      await printPlan(source, evidence, remarks);
      return remarks.problems.length === 0 ? EXIT.ok : EXIT.failed;
    }
    tags += sumOf([...tables.values()], (table) => table.tags);
    const pairs = await copySchedules(sides, queries, remarks);
    remarks.notes.push(`${tags} tags and ${pairs.length} scheduled queries are copied.`);
    await this.#copyUsers(selection);
    const hasSucceeded =
      evidence.every(({ outcome }) => isComplete(outcome)) && remarks.problems.length === 0;
    const isCutOver = flags.cutOver === true && hasSucceeded;
    const inputsOf = (query: ScheduledQueryDescription) =>
      inputTables(query, selection.tables, queries).map(
        (name) => tables.get(name)!.evidence[0]!.times,
      );
    const appends = (query: ScheduledQueryDescription) =>
      [...tables].some(([name, table]) => writesTo(query, name) && table.evidence[0]!.isAppendOnly);
    const enabled = await repeatRuns(target, pairs, {
      startedMs,
      isCutOver,
      inputsOf,
      appends,
      remarks,
    });
    this.#noteDisabled(
      pairs.filter((pair) => pair.target.State === 'DISABLED' && !enabled.includes(pair)),
    );
    return this.#conclude(evidence);
  }

  /** Names the scheduled queries that do not run on the target, and says how to change that. */
  #noteDisabled(pairs: readonly QueryPair[]): void {
    const { notes } = this.#remarks;
    const namesIn = (state: ScheduledQueryDescription['State']) =>
      pairs.flatMap(({ source }) => (source.State === state ? source.Name! : [])).sort();
    const waiting = namesIn('ENABLED').join(', ');
    if (waiting !== '')
      notes.push(
        `Scheduled queries stay disabled until a run with --cut-over succeeds: ${waiting}.`,
      );
    if (!this.#flags.cutOver) return;
    const advice = 'To hand it over, enable it there and repeat the cut-over.';
    for (const name of namesIn('DISABLED'))
      notes.push(`Scheduled query ${name} stays disabled, as in the source. ${advice}`);
  }

  async #copyTables(names: readonly TableName[], queries: readonly ScheduledQueryDescription[]) {
    const hereQueries = await describeQueries(this.#sides.target);
    const copy = (name: TableName) => {
      // Once a query has run here, its results are based on more rows than those of the source.
      const isComputedHere = hereQueries.some(
        (query) => query.LastRunSummary && writesTo(query, name),
      );
      const conflicts = isComputedHere ? 'keep' : this.#options.conflicts;
      printLines([`${name.database}.${name.table}`]);
      return copyTable(name, this.#sides, { ...this.#options, conflicts, remarks: this.#remarks });
    };
    const tables = new Map<TableName, CopiedTable>();
    for (const name of names) tables.set(name, await copy(name));
    if (!this.#flags.cutOver) return tables;
    // A table that has had new rows is compared once more, to see whether more of them are coming.
    for (const [name, first] of tables) {
      if (holdsResults(name, queries) || !first.evidence.some(hasWritten)) continue;
      const second = await copy(name);
      if (second.evidence.some(hasWritten)) {
        const advice = 'Switch its remaining writers, and repeat the cut-over.';
        this.#remarks.problems.push(
          `${name.database}.${name.table} still gets rows in the source. ${advice}`,
        );
      }
      for (const [at, evidence] of second.evidence.entries())
        evidence.addWrites(first.evidence[at]);
      tables.set(name, second);
    }
    return tables;
  }

  async #copyUsers({ databases, arn }: Selection): Promise<void> {
    const [{ source, target }, { isDryRun }] = [this.#sides, this.#options];
    if (!this.#flags.users)
      return void this.#remarks.notes.push('Users are copied only with --users.');
    const [, , , region, account = ''] = arn.split(':');
    const own = isDryRun ? arn : (await describeDatabase(target, databases[0]!)).Arn!;
    const accounts = {
      source: account,
      target: own.split(':')[4]!,
      region: source.isAmazon ? region : undefined,
    };
    const keysFile = join(this.#flags.work, 'access-keys.jsonl');
    const { copyUsers } = await import('./copy-users.ts');
    await copyUsers(this.#sides, { accounts, keysFile, isDryRun, remarks: this.#remarks });
  }

  #conclude(tables: readonly TableEvidence[]): number {
    const [{ source, target }, { from, only, report, work }] = [this.#sides, this.#flags];
    const { load, unloader } = this.#options;
    const [remarks, startedAt] = [this.#remarks, this.#startedAt];
    if (from !== undefined) remarks.notes.push(`Rows before ${from} were not compared.`);
    if (unloader?.deletionFailure) remarks.notes.push(unloader.deletionFailure);
    const about = { source: source.server.url, target: target.server.url, only, from, startedAt };
    const found = {
      load,
      sourceUsage: source.usage,
      ...remarks,
      tables: tables.map(({ outcome }) => outcome),
    };
    return conclude(
      { ...about, ...found },
      report ?? join(work, `report-${startedAt.replace(/[:.]/g, '')}.json`),
    );
  }
}

function hasWritten({ copied, corrected }: TableEvidence): boolean {
  return copied + corrected > 0;
}
