import { expect, test } from 'vitest';
import { translatePolicy } from './translate-policy.ts';

const ACCOUNTS = { source: '123456789012', target: '000000000000', region: 'eu-west-1' };
const SELECT = { Effect: 'Allow', Action: ['timestream:Select'] };
const arn = (account: string, region = 'eu-west-1') =>
  `arn:aws:timestream:${region}:${account}:database/a`;

function translated(...Statement: readonly object[]) {
  const { document, ...rest } = translatePolicy(
    JSON.stringify({ Version: '2012-10-17', Statement }),
    ACCOUNTS,
  );
  return { statements: document && JSON.parse(document).Statement, ...rest };
}

test("ARNs and conditions get the target's account", () => {
  const denial = (account: string) => ({
    Effect: 'Deny',
    Action: ['timestream:*'],
    Resource: [arn(account), arn('*')],
    Condition: { ArnLike: { 'aws:PrincipalArn': `arn:aws:iam::${account}:user/a*` } },
  });
  expect(translated(denial(ACCOUNTS.source)).statements).toEqual([denial(ACCOUNTS.target)]);
});

test('what is about other accounts, regions and services is left out', () => {
  const elsewhere = [arn('999999999999'), arn(ACCOUNTS.source, 'us-east-2')];
  const inOhio = { StringEquals: { 'aws:RequestedRegion': 'us-east-2' } };
  expect(
    translated(
      { ...SELECT, Resource: elsewhere },
      { ...SELECT, Resource: '*', Condition: inOhio },
      { Effect: 'Deny', Action: ['ec2:*', 'timestream:Unknown'], Resource: '*' },
    ),
  ).toMatchObject({ statements: undefined, allowsTimestream: false, refusal: undefined });
  expect(translated({ Effect: 'Allow', NotAction: 'kms:*', NotResource: elsewhere })).toMatchObject(
    {
      statements: [{ Effect: 'Allow', NotAction: ['iam:*'], Resource: '*' }],
      allowsTimestream: true,
    },
  );
});

test.each([
  { Bool: { 'aws:MultiFactorAuthPresent': 'false' } },
  { StringEquals: { 'aws:userid': 'AIDA1' } },
])('the condition %j drops an Allow, and refuses a Deny', (Condition) => {
  const allowing = translated({ ...SELECT, Resource: '*', Condition });
  expect(allowing).toMatchObject({ statements: undefined, dropped: [expect.any(String)] });
  expect(translated({ ...SELECT, Effect: 'Deny', Resource: '*', Condition }).refusal).toMatch(
    /condition key/,
  );
});

test('a copy may neither manage users, nor delete rows in place of their table', () => {
  const all = { Effect: 'Allow', Action: ['*', 'iam:CreateUser'], Resource: '*' };
  const kept = { Effect: 'Deny', Action: 'timestream:DeleteTable', Resource: '*' };
  expect(translated(all, kept).statements).toMatchObject([
    { Action: ['timestream:*', 's3:*'] },
    { Action: ['timestream:DeleteTable', 'timestream:DeleteRecords'] },
  ]);
});
