/**
 * `tessera import prometheus-rules`: creates an alert or a recording rule for each rule in
 * Prometheus's rule files. Running it again applies the changes of the files, and keeps the state
 * of the alerts.
 *
 * A rule that the files no longer have is dropped only with --prune, and one that another file has
 * defined is replaced only with --replace.
 */

import { readFileSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { PrepareQueryCommand, type TimestreamQueryClient } from '@aws-sdk/client-timestream-query';
import { quotedName } from '../../base/text/sql-quotes.ts';
import { ruleStatement } from '../../catalog/api.ts';
import { parseDuration } from '../../promql/api.ts';
import {
  findServer,
  printTarget,
  queryClient,
  type ServerAddress,
  writeClient,
} from '../client.ts';
import { CommandError, EXIT, exitWith } from '../exit.ts';
import { explainFailure } from '../explain-failure.ts';
import type { RulesFlags } from '../flags.ts';
import { usage } from '../transfer/import-flags.ts';
import { findTable, makeTable, rowsOf } from '../transfer/target-table.ts';
import { printLines } from '../transfer/verdict.ts';
import { type FileRule, RuleFileError, readRuleFile } from './rule-file.ts';

interface ExistingRule {
  readonly file: string;
  readonly statement: string;
}

type NamedRule = FileRule & { readonly file: string };
type Outcome = 'created' | 'replaced' | 'unchanged' | 'dropped' | 'not imported';

export async function importRules(paths: readonly string[], flags: RulesFlags): Promise<void> {
  const server = findServer(flags, 'QUERY');
  try {
    const rules = withUniqueNames([...new Set(paths)].flatMap((path) => rulesIn(path, flags)));
    printTarget(server);
    await provideTable(server, flags);
    const outcomes = await apply(
      rules,
      new Set(paths.map((path) => resolve(path))),
      queryClient(server),
      flags,
    );
    const counts = [...new Set(outcomes)].map(
      (outcome) => `${outcomes.filter((each) => each === outcome).length} ${outcome}`,
    );
    const verdict =
      counts.length === 0 ? 'The files have no rules.' : `Rules: ${counts.join(', ')}.`;
    printLines([flags.dryRun ? `${verdict} This was a dry run, which changes nothing.` : verdict]);
    if (outcomes.includes('not imported')) process.exitCode = EXIT.failed;
  } catch (error) {
    exitWith(explainFailure(error, server));
  }
}

function rulesIn(
  path: string,
  { database, table, interval, notify }: RulesFlags,
): readonly NamedRule[] {
  const everyMs = parseDuration(interval);
  if (!everyMs) throw usage(`--interval is '${interval}'; expected a duration such as 30s or 1m`);
  const file = resolve(path);
  const options = { file, source: { database, table }, everyMs, notify: notify?.split(',') };
  try {
    return readRuleFile(readFileSync(path), options).map((rule) => ({ ...rule, file }));
  } catch (error) {
    if (!(error instanceof RuleFileError) && (error as NodeJS.ErrnoException).syscall === undefined)
      throw error;
    throw new CommandError(EXIT.failed, `cannot read ${path}: ${(error as Error).message}`);
  }
}

/** A group may have several rules with one title, such as an alert for each severity. */
function withUniqueNames(rules: readonly NamedRule[]): readonly NamedRule[] {
  const taken = new Set<string>();
  return rules.map((rule) => {
    let { name } = rule;
    for (let count = 2; taken.has(name); count++) name = `${rule.name}#${count}`;
    taken.add(name);
    return { ...rule, name };
  });
}

/** A mistyped table would otherwise give rules that never fire. */
async function provideTable(server: ServerAddress, flags: RulesFlags): Promise<void> {
  const { database, table } = flags;
  const client = writeClient(server);
  if ((await findTable(client, { database, table })) !== undefined) return;
  if (!flags.create || flags.dryRun) {
    const advice = flags.dryRun
      ? 'a dry run needs it'
      : 'add --create if its first samples are still to come';
    throw new CommandError(EXIT.failed, `the table ${database}.${table} does not exist; ${advice}`);
  }
  const run = (sql: string) => rowsOf(queryClient(server), sql);
  await makeTable(
    client,
    { database, table },
    { settings: undefined, mapping: undefined, options: {}, run },
  );
}

/** Prints what needs attention, and resolves with the outcome for each rule. */
async function apply(
  rules: readonly NamedRule[],
  files: ReadonlySet<string>,
  client: TimestreamQueryClient,
  { database, replace, prune, dryRun }: RulesFlags,
): Promise<readonly Outcome[]> {
  const run = async (sql: string): Promise<unknown> =>
    dryRun
      ? await client.send(new PrepareQueryCommand({ QueryString: sql, ValidateOnly: true }))
      : await rowsOf(client, sql);
  const existing = await existingRules(client, database);
  const define = async ({ name, rule, file }: NamedRule): Promise<Outcome | { reason: string }> => {
    if (typeof rule === 'string') return { reason: rule };
    const before = existing.get(name);
    if (before !== undefined && before.file !== file && !replace)
      return {
        reason: `${before.file || 'a statement'} has defined a rule of this name; --replace replaces it`,
      };
    const statement = ruleStatement(database, name, rule);
    if (statement === before?.statement) return 'unchanged';
    try {
      await run(statement);
      return before ? 'replaced' : 'created';
    } catch (error) {
      if ((error as Error).name !== 'ValidationException') throw error;
      return { reason: (error as Error).message };
    }
  };
  const outcomes: Outcome[] = [];
  for (const rule of rules) {
    const outcome = await define(rule);
    const remarks = typeof outcome === 'string' ? rule.notes : [`not imported: ${outcome.reason}`];
    printLines(remarks.map((remark) => `${rule.name}: ${remark}`));
    outcomes.push(typeof outcome === 'string' ? outcome : 'not imported');
  }
  const names = new Set(rules.map(({ name }) => name));
  // A file of the same name whose rules are taken over is the earlier place of this one.
  const moved = rules.flatMap(({ name, file }) => {
    const before = existing.get(name)?.file ?? '';
    return replace && basename(before) === basename(file) ? before : [];
  });
  for (const [name, { file }] of existing) {
    if (names.has(name) || !(files.has(file) || moved.includes(file))) continue;
    if (!prune)
      printLines([`${name}: not in the files any more, but still runs; --prune drops it`]);
    else {
      await run(`DROP ALERT IF EXISTS ${quotedName(database)}.${quotedName(name)}`);
      outcomes.push('dropped');
    }
  }
  return outcomes;
}

async function existingRules(client: TimestreamQueryClient, database: string) {
  const rows = await rowsOf(client, `SHOW ALERTS FROM ${quotedName(database)}`);
  return new Map(
    rows.map(([, name = '', , , , file = '', , statement = '']): [string, ExistingRule] => [
      name,
      { file, statement },
    ]),
  );
}
