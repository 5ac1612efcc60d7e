/**
 * Parses policies in the AWS IAM policy language:
 *
 *     { "Version": "2012-10-17",
 *       "Statement": [{ "Effect": "Allow", "Action": "timestream:Select",
 *                       "Resource": "arn:aws:timestream:*:*:database/plant/table/*" }] }
 *
 * A policy is validated when it is assigned to a user. Any unsupported element is rejected by name,
 * because ignoring a condition would allow too much.
 */
import { TIMESTREAM_ACTIONS } from '../../base/caller.ts';
import { POLICY_STATEMENTS_MAX } from '../../base/limits/access.ts';
import { type Condition, readConditions } from './conditions.ts';
import { MalformedPolicy } from './malformed-policy.ts';
import { ResourcePattern } from './resource-pattern.ts';
import { TextPattern } from './text-pattern.ts';

export interface Statement {
  readonly effect: 'Allow' | 'Deny';
  /** Lower-case patterns. One must match the action; with `NotAction`, none may. */
  readonly actions: readonly TextPattern[];
  readonly isNotAction: boolean;
  readonly resources: readonly ResourcePattern[];
  readonly isNotResource: boolean;
  readonly conditions: readonly Condition[];
}

export interface Policy {
  readonly statements: readonly Statement[];
}

const VERSIONS = ['2012-10-17', '2008-10-17'];
const OF_POLICY = ['Version', 'Id', 'Statement'];
const OF_STATEMENT = [
  'Sid',
  'Effect',
  'Action',
  'NotAction',
  'Resource',
  'NotResource',
  'Condition',
];
const ACTION = /^(?:\*|\*:\*|[a-z0-9-]+:[a-z0-9*?]+)$/i;
const SID = /^[a-zA-Z0-9 ]*$/;

/** Throws MalformedPolicy. */
export function readPolicy(text: string): Policy {
  const document = objectOf(parse(text), 'The policy');
  checkMembers(document, OF_POLICY, 'a policy');
  const { Version: version = '2008-10-17', Statement: given } = document;
  if (!VERSIONS.includes(String(version))) {
    throw new MalformedPolicy(`The Version of a policy is 2012-10-17, not ${String(version)}.`);
  }
  const statements = (Array.isArray(given) ? given : [given]) as readonly unknown[];
  if (given === undefined || statements.length === 0) {
    throw new MalformedPolicy('The policy has no Statement.');
  }
  if (statements.length > POLICY_STATEMENTS_MAX) {
    throw new MalformedPolicy(`A policy can have at most ${POLICY_STATEMENTS_MAX} statements.`);
  }
  const variables = version === VERSIONS[0];
  return { statements: statements.map((statement) => statementOf(statement, variables)) };
}

function parse(text: string): unknown {
  let document: unknown;
  try {
    document = JSON.parse(text);
  } catch (error) {
    throw new MalformedPolicy(`The policy is not valid JSON: ${(error as Error).message}`);
  }
  // JSON.parse() keeps the last of two duplicate keys, which would hide the first.
  const names = text.match(/"(?:[^"\\]|\\.)*"\s*:?/g) ?? [];
  if (names.filter((name) => name.endsWith(':')).length !== membersIn(document)) {
    throw new MalformedPolicy('The policy has two members with the same name in one object.');
  }
  return document;
}

function membersIn(value: unknown): number {
  if (typeof value !== 'object' || value === null) return 0;
  const values: readonly unknown[] = Object.values(value);
  const own = Array.isArray(value) ? 0 : values.length;
  return values.reduce<number>((sum, member) => sum + membersIn(member), own);
}

function statementOf(given: unknown, variables: boolean): Statement {
  const statement = objectOf(given, 'A statement');
  checkMembers(statement, OF_STATEMENT, 'a statement');
  const { Sid: sid = '', Effect: effect, Condition: condition = {} } = statement;
  if (typeof sid !== 'string' || !SID.test(sid)) {
    throw new MalformedPolicy(`The Sid ${JSON.stringify(sid)} may only have letters and digits.`);
  }
  if (effect !== 'Allow' && effect !== 'Deny') {
    throw new MalformedPolicy(`An Effect is Allow or Deny, not ${JSON.stringify(effect)}.`);
  }
  const [actionName, actions] = eitherOf(statement, 'Action', 'NotAction');
  const [resourceName, resources] = eitherOf(statement, 'Resource', 'NotResource');
  const operators = Object.entries(objectOf(condition, 'The Condition'));
  return {
    effect,
    actions: actions.map(actionPattern),
    isNotAction: actionName === 'NotAction',
    resources: resources.map((resource) => new ResourcePattern(resource, variables)),
    isNotResource: resourceName === 'NotResource',
    conditions: operators.flatMap(([name, keys]) => readConditions(name, keys, variables)),
  };
}

function actionPattern(action: string): TextPattern {
  if (!ACTION.test(action)) {
    throw new MalformedPolicy(
      `The action ${JSON.stringify(action)} is not valid: write it as timestream:Select.`,
    );
  }
  const pattern = new TextPattern(action.toLowerCase(), { wildcards: true, variables: false });
  const isOfTimestream = /^timestream:/i.test(action);
  const fits = (name: string): boolean => matchesAction(pattern, `timestream:${name}`);
  if (isOfTimestream && !TIMESTREAM_ACTIONS.some(fits)) {
    throw new MalformedPolicy(`There is no action ${action}.`);
  }
  return pattern;
}

export function matchesAction(pattern: TextPattern, action: string): boolean {
  return pattern.matches(action.toLowerCase(), noFacts);
}

function noFacts(): undefined {
  return undefined;
}

/** Returns whichever of two mutually exclusive keys the statement has, with its strings. */
function eitherOf(
  statement: Readonly<Record<string, unknown>>,
  name: string,
  other: string,
): readonly [string, readonly string[]] {
  const has = [name, other].filter((each) => statement[each] !== undefined);
  const [only] = has;
  if (only === undefined || has.length > 1) {
    throw new MalformedPolicy(`A statement needs either ${name} or ${other}.`);
  }
  const given = statement[only];
  const texts = (Array.isArray(given) ? given : [given]) as readonly unknown[];
  if (texts.length === 0 || !texts.every((text) => typeof text === 'string')) {
    throw new MalformedPolicy(`${only} must be a text, or a list of texts.`);
  }
  return [only, texts];
}

function objectOf(value: unknown, what: string): Readonly<Record<string, unknown>> {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) {
    return value as Readonly<Record<string, unknown>>;
  }
  throw new MalformedPolicy(`${what} must be a JSON object.`);
}

function checkMembers(given: object, known: readonly string[], what: string): void {
  const unknown = Object.keys(given).find((name) => !known.includes(name));
  if (unknown === undefined) return;
  const members = known.join(', ');
  throw new MalformedPolicy(`${unknown} is not supported in ${what}, which can have ${members}.`);
}
