import { describe, expect, test } from 'vitest';
import type { Facts } from './facts.ts';
import { MANAGED_POLICIES } from './managed-policies.ts';
import { Permissions, type Verdict } from './permissions.ts';
import { readPolicy } from './policy.ts';

const ARN = 'arn:aws:timestream:us-east-1:123456789012:database';
const USER = {
  'aws:username': ['ann'],
  'aws:principalarn': ['arn:aws:iam::123456789012:user/ann'],
};

const variable = (inside: string): string => `\${${inside}}`;

interface Question {
  readonly action?: string;
  readonly resource?: string;
  readonly facts?: Readonly<Record<string, readonly string[]>>;
}

/** What a policy with these statements says to `timestream:Select` on the table `plant.motors`. */
function judged(statements: readonly object[] | object, question: Question = {}): Verdict {
  const { action = 'timestream:Select', resource = 'database/plant/table/motors' } = question;
  const given: Readonly<Record<string, readonly string[]>> = { ...USER, ...question.facts };
  const facts: Facts = (key) => given[key];
  const text = JSON.stringify({ Version: '2012-10-17', Statement: statements });
  const permissions = new Permissions([readPolicy(text)]);
  return permissions.evaluate({ accountId: '123456789012', action, resource, facts, state: {} });
}

function allowing(more: object = {}): object {
  return { Effect: 'Allow', Action: 'timestream:*', Resource: '*', ...more };
}

describe('what a policy allows', () => {
  test.each([
    ['*', 'allowed'],
    [`${ARN}/plant/table/motors`, 'allowed'],
    [`${ARN}/plant/table/motor?`, 'allowed'],
    [`${ARN}/plant/*`, 'allowed'],
    [`${ARN}/p*t/table/*s`, 'allowed'],
    ['arn:aws:timestream:*', 'allowed'],
    // The region is the client's choice.
    ['arn:aws-cn:timestream:cn-north-1:123456789012:database/plant/table/motors', 'allowed'],
    [`${ARN}/plant`, 'not-allowed'],
    [`${ARN}/plant/table/Motors`, 'not-allowed'],
    [`${ARN}/plant/table/moto`, 'not-allowed'],
    [`${ARN}/plant/table/motors?`, 'not-allowed'],
    [`${ARN}/plаnt/table/motors`, 'not-allowed'],
    ['arn:aws:timestream:us-east-1:999999999999:database/plant/table/motors', 'not-allowed'],
    ['arn:aws:s3:::*', 'not-allowed'],
    [`${ARN}/${variable('aws:username')}/table/motors`, 'not-allowed'],
  ])('for the resource %s it is %s', (Resource, verdict) => {
    expect(judged(allowing({ Resource }))).toBe(verdict);
  });

  test.each([
    ['timestream:Select', 'allowed'],
    ['TimeStream:sELECT', 'allowed'],
    ['timestream:Sel*', 'allowed'],
    ['timestream:*lect', 'allowed'],
    ['*', 'allowed'],
    ['timestream:SelectValues', 'not-allowed'],
    ['s3:*', 'not-allowed'],
  ])('for the action %s it is %s', (Action, verdict) => {
    expect(judged(allowing({ Action }))).toBe(verdict);
  });

  test('a statement without Version has no variables', () => {
    const statement = allowing({ Resource: `${ARN}/${variable('aws:username')}/table/motors` });
    const resource = 'database/ann/table/motors';
    const ask = (version: object): Verdict => {
      const policy = readPolicy(JSON.stringify({ ...version, Statement: statement }));
      const facts: Facts = (key) => (key === 'aws:username' ? ['ann'] : undefined);
      const action = 'timestream:Select';
      const asked = { accountId: '123456789012', action, resource, facts, state: {} };
      return new Permissions([policy]).evaluate(asked);
    };
    expect(ask({ Version: '2012-10-17' })).toBe('allowed');
    expect(ask({})).toBe('not-allowed');
  });

  test('NotAction and NotResource are about everything else', () => {
    const { Action: _, ...others } = allowing() as { Action: string };
    expect(judged({ ...others, NotAction: 'timestream:Delete*' })).toBe('allowed');
    expect(judged({ ...others, NotAction: 'timestream:Sel*' })).toBe('not-allowed');
    const { Resource: __, ...anywhere } = allowing() as { Resource: string };
    expect(judged({ ...anywhere, NotResource: `${ARN}/plant/*` })).toBe('not-allowed');
    expect(judged({ ...anywhere, NotResource: `${ARN}/other/*` })).toBe('allowed');
  });

  test('an action about no resource needs a statement for all of them', () => {
    const question = { action: 'timestream:ListDatabases', resource: '*' };
    expect(judged(allowing(), question)).toBe('allowed');
    expect(judged(allowing({ Resource: `${ARN}/*` }), question)).toBe('not-allowed');
  });

  test('a table is deleted by who may do so in its database', () => {
    const statement = allowing({ Resource: `${ARN}/plant` });
    expect(judged(statement, { action: 'timestream:DeleteTable' })).toBe('allowed');
    expect(judged(statement, { action: 'timestream:WriteRecords' })).toBe('not-allowed');
  });
});

describe('conditions', () => {
  const tagged = { facts: { 'aws:resourcetag/team': ['red'], 'aws:tagkeys': ['team', 'cost'] } };
  const from = (ip: string): Question => ({ facts: { 'aws:sourceip': [ip] } });
  const at = { facts: { 'aws:currenttime': ['2026-05-01T12:00:00Z'] } };

  test.each<[object, Question, boolean]>([
    [{ StringEquals: { 'aws:ResourceTag/team': ['blue', 'red'] } }, tagged, true],
    [{ StringEquals: { 'timestream:ResourceTag/Team': 'red' } }, tagged, true],
    [{ StringEquals: { 'aws:ResourceTag/team': 'r*' } }, tagged, false],
    [{ StringEquals: { 'aws:ResourceTag/team': 'red' } }, {}, false],
    [{ StringEqualsIfExists: { 'aws:ResourceTag/team': 'red' } }, {}, true],
    [{ StringNotEquals: { 'aws:ResourceTag/team': 'red' } }, {}, true],
    [{ StringNotEquals: { 'aws:ResourceTag/team': ['blue', 'red'] } }, tagged, false],
    [{ StringEqualsIgnoreCase: { 'aws:ResourceTag/team': 'RED' } }, tagged, true],
    [{ StringLike: { 'aws:ResourceTag/team': 'r?d' } }, tagged, true],
    [{ StringNotLike: { 'aws:ResourceTag/team': 'r*' } }, tagged, false],
    [{ StringEquals: { 'aws:username': variable('aws:username') } }, {}, true],
    [{ StringLike: { 'aws:username': `a${variable('*')}` } }, {}, false],
    [{ StringEquals: { 'aws:username': variable("aws:ResourceTag/owner, 'ann'") } }, {}, true],
    [{ StringEquals: { 'aws:username': variable('aws:ResourceTag/owner') } }, {}, false],
    [{ 'ForAllValues:StringEquals': { 'aws:TagKeys': ['team', 'cost'] } }, tagged, true],
    [{ 'ForAllValues:StringEquals': { 'aws:TagKeys': ['team'] } }, tagged, false],
    [{ 'ForAllValues:StringEquals': { 'aws:TagKeys': ['team'] } }, {}, true],
    [{ 'ForAnyValue:StringEquals': { 'aws:TagKeys': ['team'] } }, tagged, true],
    [{ 'ForAnyValue:StringEquals': { 'aws:TagKeys': ['team'] } }, {}, false],
    [{ Null: { 'aws:ResourceTag/team': 'true' } }, tagged, false],
    [{ Null: { 'aws:ResourceTag/team': true } }, {}, true],
    [
      { Bool: { 'aws:SecureTransport': 'true' } },
      { facts: { 'aws:securetransport': ['false'] } },
      false,
    ],
    [{ IpAddress: { 'aws:SourceIp': ['10.0.0.0/8', '192.0.2.7'] } }, from('10.9.8.7'), true],
    [{ IpAddress: { 'aws:SourceIp': '10.0.0.0/8' } }, from('::ffff:10.9.8.7'), true],
    [{ IpAddress: { 'aws:SourceIp': '10.0.0.0/8' } }, from('11.0.0.1'), false],
    [{ NotIpAddress: { 'aws:SourceIp': '10.0.0.0/8' } }, from('10.9.8.7'), false],
    [{ IpAddress: { 'aws:SourceIp': '2001:db8::/32' } }, from('2001:db8::1'), true],
    [{ DateGreaterThan: { 'aws:CurrentTime': '2026-05-01T11:59:59Z' } }, at, true],
    [{ DateLessThan: { 'aws:CurrentTime': '2026-05-01' } }, at, false],
    [{ ArnLike: { 'aws:PrincipalArn': 'arn:aws:iam::*:user/a*' } }, {}, true],
    [
      { Null: { 'aws:ResourceTag/team': 'false' }, StringLike: { 'aws:username': 'b*' } },
      tagged,
      false,
    ],
  ])('%j', (Condition, question, holds) => {
    expect(judged(allowing({ Condition }), question)).toBe(holds ? 'allowed' : 'not-allowed');
  });
});

test('what only a request tells is asked for each request', () => {
  const home = `${ARN}/plant/table/${variable("aws:TagKeys, 'none'")}`;
  const statements = [
    allowing({ Condition: { Bool: { 'aws:SecureTransport': 'true' } } }),
    { Effect: 'Deny', Action: '*', Resource: home },
    { ...allowing({ Action: 'timestream:DeleteTable' }), Effect: 'Deny' },
  ];
  const text = JSON.stringify({ Version: '2012-10-17', Statement: statements });
  const permissions = new Permissions([readPolicy(text)]);
  const ask = (given: Readonly<Record<string, readonly string[]>>, name = 'Select'): Verdict =>
    permissions.evaluate({
      accountId: '123456789012',
      action: `timestream:${name}`,
      state: {},
      resource: 'database/plant/table/motors',
      facts: (key) => given[key],
    });
  const secure = { 'aws:securetransport': ['true'] };
  for (let round = 0; round < 2; round++) {
    expect(ask(secure)).toBe('allowed');
    expect(ask({ 'aws:securetransport': ['false'] })).toBe('not-allowed');
    expect(ask({ ...secure, 'aws:tagkeys': ['motors'] })).toBe('denied');
    expect(ask(secure, 'DeleteTable')).toBe('denied');
  }
});

describe('a policy is refused', () => {
  test.each<[object | string, RegExp]>([
    [allowing({ Principal: '*' }), /Principal is not supported/],
    [allowing({ Effect: 'allow' }), /not "allow"/],
    [allowing({ Action: 'timestream:Selec' }), /no action timestream:Selec/],
    [allowing({ Action: 'Select' }), /The action "Select"/],
    [allowing({ Resource: 'database/plant' }), /The resource "database\/plant"/],
    [allowing({ NotResource: '*' }), /either Resource or NotResource/],
    [allowing({ Condition: { StringEqual: { 'aws:username': 'a' } } }), /operator StringEqual /],
    [allowing({ Condition: { constructor: { 'aws:username': 'a' } } }), /operator constructor /],
    [allowing({ Condition: { StringEquals: { 'aws:Region': 'a' } } }), /key aws:Region/],
    [allowing({ Condition: { Bool: { 'aws:SecureTransport': 'yes' } } }), /true and false/],
    [allowing({ Condition: { IpAddress: { 'aws:SourceIp': '10.0.0.0/40' } } }), /10\.0\.0\.0\/40/],
    [allowing({ Resource: `${ARN}/${variable('aws:home')}/*` }), /aws:home/],
    ['{"Statement": [', /not valid JSON/],
    ['{"Statement": [], "Statement": {"Effect": "Deny"}}', /same name/],
    ['{"Version": "2012-10-17"}', /no Statement/],
    ['{"Version": "2013-10-17", "Statement": []}', /2013-10-17/],
  ])('%j', (given, message) => {
    const text = typeof given === 'string' ? given : JSON.stringify({ Statement: given });
    expect(() => readPolicy(text.replace('{"S', '{"Version":"2012-10-17","S'))).toThrow(message);
  });
});

test('managed policies have valid documents', () => {
  const names = MANAGED_POLICIES.map(({ name }) => name);
  expect(names).toContain('AmazonTimestreamReadOnlyAccess');
  const reading = MANAGED_POLICIES.find(({ name }) => name === 'AmazonTimestreamReadOnlyAccess');
  const { Statement } = JSON.parse(reading?.document ?? '') as { Statement: object[] };
  expect(judged(Statement)).toBe('allowed');
  expect(judged(Statement, { action: 'timestream:WriteRecords' })).toBe('not-allowed');
});
