/**
 * Validates changes of rules and builds their operations (see tables/decide-database.ts), and
 * protects the tables that rules depend on.
 */
import { ServiceError, validation } from '../../base/errors.ts';
import { RULES_MAX } from '../../base/limits/alerts.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { ALERT_HISTORY } from '../../base/rows/alert-history.ts';
import type { TableName } from '../catalog.ts';
import type { AccountState } from '../catalog-state.ts';
import type { Decision } from '../decision.ts';
import { missingDatabase, missingTable } from '../missing.ts';
import type { RuleChange, RuleEntry } from './rule.ts';

const RULES_NAMED_MAX = 10;

export function decideRuleChange(state: AccountState, change: RuleChange, atMs: number): Decision {
  const { name } = change;
  const database = state.databases.get(change.database);
  if (database === undefined) return missingDatabase(change.database);
  const existing = database.rules?.get(name);
  const fullName = `${database.name}.${name}`;
  const defined = (rule: RuleEntry): Decision => {
    return { kind: 'rule-defined', database: database.id, rule };
  };
  if (change.kind !== 'create-rule') {
    if (existing === undefined) {
      if (change.kind === 'drop-rule' && change.ifExists) return undefined;
      return new ServiceError('ResourceNotFoundException', `The rule ${fullName} does not exist.`);
    }
    if (change.kind === 'drop-rule') return { kind: 'rule-dropped', database: database.id, name };
    const { isPaused } = change;
    return existing.isPaused === isPaused ? undefined : defined({ ...existing, isPaused });
  }
  if (existing !== undefined && change.ifExists === 'keep') return undefined;
  if (existing !== undefined && change.ifExists === 'fail') {
    const message = `The rule ${fullName} already exists. CREATE OR REPLACE changes it.`;
    return new ServiceError('ConflictException', message);
  }
  if (!database.tables.has(ALERT_HISTORY)) return missingTable(ALERT_HISTORY);
  const count = sumOf([...state.databases.values()], ({ rules }) => rules?.size ?? 0);
  if (existing === undefined && count >= RULES_MAX) {
    const message = `The account has ${count} alerts and recording rules, the most it can have.`;
    return new ServiceError('ServiceQuotaExceededException', message);
  }
  const { isPaused = false, createdMs = Math.floor(atMs) } = existing ?? {};
  return defined({ ...change.rule, name, creator: change.creator, isPaused, createdMs });
}

export interface DatabaseRule {
  readonly database: string;
  readonly rule: RuleEntry;
}

export function rulesOf({ databases }: Pick<AccountState, 'databases'>): readonly DatabaseRule[] {
  return [...databases.values()].flatMap(({ name: database, rules }) =>
    [...(rules?.values() ?? [])].map((rule) => ({ database, rule })),
  );
}

/** Returns the rules that read the table and are not paused. */
export function rulesReading(state: AccountState, name: TableName): readonly DatabaseRule[] {
  return rulesOf(state).filter(
    ({ rule }) =>
      !rule.isPaused &&
      rule.reads.some(({ database, table }) => database === name.database && table === name.table),
  );
}

/** Returns an error if a rule needs the table under this name. `refused` begins its message. */
export function neededByRulesError(
  state: AccountState,
  name: TableName,
  refused: string,
): ServiceError | undefined {
  if (name.table === ALERT_HISTORY && state.databases.get(name.database)?.rules?.size)
    return validation(`${refused}, because it has the state of the database's alerts.`);
  return brokenRulesError(rulesReading(state, name), refused);
}

export function brokenRulesError(
  broken: readonly DatabaseRule[],
  refused: string,
): ServiceError | undefined {
  if (broken.length === 0) return undefined;
  const names = broken.map(({ database, rule }) => `${database}.${rule.name}`);
  const more = names.length > RULES_NAMED_MAX ? ' and others' : '';
  return validation(
    `${refused}, because alerts or recording rules depend on it: ` +
      `${names.slice(0, RULES_NAMED_MAX).join(', ')}${more}. Pause or drop them first.`,
  );
}
