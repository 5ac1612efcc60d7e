/**
 * Finds a restriction that has no effect because it is written for another account. That happens
 * when a policy is copied from AWS: its ARNs still have the AWS account, so a Deny matches nothing,
 * while an Allow on `*` beside it keeps working.
 */
import { type FactKey, factOf } from './facts.ts';
import type { Policy, Statement } from './policy.ts';

/** The keys whose values contain the account of the caller. */
const ACCOUNT_KEYS = ['aws:PrincipalAccount', 'aws:PrincipalArn'].map(factOf) as readonly FactKey[];

/** Describes the first statement that restricts only another account, if there is one. */
export function foreignRestriction({ statements }: Policy, accountId: string): string | undefined {
  for (const [at, statement] of statements.entries()) {
    const other = foreignAccountOf(statement, accountId);
    if (other === undefined) continue;
    const what = statement.effect === 'Deny' ? 'denies nothing' : 'excepts nothing';
    return (
      `Statement ${at + 1} ${what} here, because it is written for the account ${other}. ` +
      `Write ${accountId} or * in its place.`
    );
  }
  return undefined;
}

function foreignAccountOf(statement: Statement, accountId: string): string | undefined {
  const { effect, resources, isNotResource, conditions } = statement;
  const withholdsResources = effect === 'Deny' ? !isNotResource : isNotResource;
  if (withholdsResources) {
    const accounts = resources
      .filter(({ isServed }) => isServed)
      .map((each) => each.otherAccount(accountId));
    if (accounts.length > 0 && !accounts.includes(undefined)) return accounts[0];
  }
  if (effect === 'Allow') return undefined;
  for (const { keys, oneOf = [] } of conditions) {
    if (!ACCOUNT_KEYS.includes(keys[0]!)) continue;
    const accounts = oneOf.map(
      (value) => /^(?:arn:[^:]*:[^:]*:[^:]*:)?(\d{12})(?::|$)/.exec(value)?.[1],
    );
    if (accounts.every((each) => each !== undefined && each !== accountId) && accounts[0])
      return accounts[0];
  }
  return undefined;
}
