/**
 * Rewrites an IAM policy of the source so that it means the same on the target. Its ARNs get the
 * target's account, and what concerns other services, accounts or regions is left out.
 *
 * Where the meaning cannot be kept, the result never allows more: an Allow is dropped with a note,
 * and a Deny makes the whole policy untranslatable.
 */
import { MalformedPolicy, readPolicy, SERVICES, TextPattern } from '../../access/api.ts';
import { TIMESTREAM_ACTIONS } from '../../base/caller.ts';

export interface Accounts {
  readonly source: string;
  readonly target: string;
  /** The region of the source, if its policies distinguish regions. The target's do not. */
  readonly region: string | undefined;
}

export interface TranslatedPolicy {
  /** Undefined if no statement concerns the target. */
  readonly document: string | undefined;
  readonly allowsTimestream: boolean;
  /** Why some of what it allows is left out. */
  readonly dropped: readonly string[];
  /** Why a Deny cannot be kept. Nobody who has such a policy may be copied. */
  readonly refusal: string | undefined;
}

type Texts = string | readonly string[];

interface Statement {
  readonly Sid?: string;
  readonly Effect: 'Allow' | 'Deny';
  readonly Action?: Texts;
  readonly NotAction?: Texts;
  readonly Resource?: Texts;
  readonly NotResource?: Texts;
  readonly Condition?: Readonly<Record<string, Readonly<Record<string, unknown>>>>;
}

/** No copy may manage users. AWS decides that in another region, and for another set of users. */
const DATA_ACTIONS = ['timestream:*', 's3:*'];
/** Actions that AWS lacks. Each is withheld from a user who may not do one of the similar ones. */
const IMPLIED = [
  ['DeleteRecords', ['DeleteTable', 'WriteRecords']],
  ['UpdateRecords', ['WriteRecords']],
] as const;

export function translatePolicy(text: string, accounts: Accounts): TranslatedPolicy {
  const { Version, Statement: given } = JSON.parse(text) as {
    readonly Version?: string;
    readonly Statement: Statement | readonly Statement[];
  };
  const statements: Statement[] = [];
  const dropped: string[] = [];
  let refusal: string | undefined;
  for (const original of [given].flat()) {
    const statement = translated(original, accounts);
    if (statement === undefined) continue;
    const fault = faultOf(statement, Version);
    if (fault === undefined) statements.push(statement);
    else if (statement.Effect === 'Deny') refusal ??= fault;
    else dropped.push(fault);
  }
  return {
    document:
      statements.length > 0 ? JSON.stringify({ Version, Statement: statements }) : undefined,
    allowsTimestream: statements.some((each) => each.Effect === 'Allow' && coversTimestream(each)),
    dropped,
    refusal,
  };
}

/** Returns undefined if the statement applies to nothing that the target has. */
function translated(statement: Statement, accounts: Accounts): Statement | undefined {
  const { Sid, Effect, Action, Resource, NotResource, Condition } = statement;
  const actions = actionsOf(statement);
  const resources = listOf(Resource ?? NotResource).flatMap((arn) => movedArn(arn, accounts) ?? []);
  if ((Action && actions.length === 0) || (Resource && resources.length === 0)) return undefined;
  const moved = (_: string, value: unknown) =>
    typeof value === 'string' ? value.replaceAll(accounts.source, accounts.target) : value;
  const conditions = Condition && inRegion(Condition, accounts.region);
  if (conditions === false) return undefined;
  return {
    ...(Sid !== undefined && { Sid }),
    Effect,
    ...(actions.length === 0 ? { Action: '*' } : { [Action ? 'Action' : 'NotAction']: actions }),
    ...(resources.length === 0
      ? { Resource: '*' }
      : { [Resource ? 'Resource' : 'NotResource']: resources }),
    ...(conditions && { Condition: JSON.parse(JSON.stringify(conditions), moved) }),
  };
}

/** Returns the list for the statement's Action or NotAction. */
function actionsOf({ Effect, Action, NotAction }: Statement): readonly string[] {
  const served = listOf(Action ?? NotAction).filter(isServedAction);
  if (Effect === 'Allow' && Action !== undefined)
    return served.flatMap((action) =>
      /^iam:/i.test(action) ? [] : action.startsWith('*') ? DATA_ACTIONS : action,
    );
  if (Effect === 'Deny' && NotAction !== undefined) return served;
  // The list names what is withheld.
  const has = (name: string) => served.some((each) => matches(each, `timestream:${name}`));
  const implied = IMPLIED.filter(([name, by]) => !has(name) && by.some(has));
  const iam = Effect === 'Allow' ? ['iam:*'] : [];
  return [...served, ...implied.map(([name]) => `timestream:${name}`), ...iam];
}

/** Decides the conditions on the region of a request. Returns false if one of them does not hold.
 */
function inRegion(conditions: NonNullable<Statement['Condition']>, region: string | undefined) {
  const left: Record<string, Record<string, unknown>> = {};
  for (const [operator, keys] of Object.entries(conditions)) {
    const isComparison = /^String(?:Not)?(?:Equals|Like)(?:IfExists)?$/.test(operator);
    for (const [key, values] of Object.entries(keys)) {
      if (region === undefined || !isComparison || key.toLowerCase() !== 'aws:requestedregion')
        left[operator] = { ...left[operator], [key]: values };
      else if (
        listOf(values as Texts).some((each) => matches(each, region)) === operator.includes('Not')
      )
        return false;
    }
  }
  return left;
}

function movedArn(arn: string, { source, target, region }: Accounts): string | undefined {
  const [prefix, partition, service = '*', own = '*', account = '*', ...rest] = arn.split(':');
  if (!SERVICES.some((name) => matches(service, name))) return undefined;
  // The ARNs of buckets have no account, and those of users no region.
  if (account !== '' && !account.includes('${') && !matches(account, source)) return undefined;
  if (own !== '' && region !== undefined && !matches(own, region)) return undefined;
  if (!/\d/.test(account)) return arn;
  return [prefix, partition, service, own, target, ...rest].join(':');
}

function isServedAction(action: string): boolean {
  if (/^timestream:/i.test(action)) return isTimestreamAction(action);
  return SERVICES.some((name) => matches(action.split(':')[0]!, name));
}

function isTimestreamAction(pattern: string): boolean {
  return TIMESTREAM_ACTIONS.some((name) => matches(pattern, `timestream:${name}`));
}

function coversTimestream({ Action, NotAction }: Statement): boolean {
  const patterns = listOf(Action ?? NotAction);
  const isListed = (name: string) => patterns.some((each) => matches(each, `timestream:${name}`));
  return TIMESTREAM_ACTIONS.some((name) => isListed(name) === (Action !== undefined));
}

function faultOf(statement: Statement, Version: string | undefined): string | undefined {
  if (/aws:userid/i.test(JSON.stringify(Object.values(statement.Condition ?? {}).map(Object.keys))))
    return 'The condition key aws:userid names users by ids that they do not keep.';
  try {
    readPolicy(JSON.stringify({ Version, Statement: [statement] }));
    return undefined;
  } catch (error) {
    if (!(error instanceof MalformedPolicy)) throw error;
    return error.message;
  }
}

function listOf(texts: Texts | undefined): readonly string[] {
  return [texts ?? []].flat();
}

function matches(pattern: string, text: string): boolean {
  const rules = { wildcards: true, variables: false, ignoreCase: true };
  return new TextPattern(pattern, rules).matches(text, () => undefined);
}
