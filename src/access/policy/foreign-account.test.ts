import { expect, test } from 'vitest';
import { foreignRestriction } from './foreign-account.ts';
import { readPolicy } from './policy.ts';

const [OWN, OTHER] = ['000000000000', '123456789012'];
const arn = (account: string, service = 'timestream') =>
  `arn:aws:${service}:eu-west-1:${account}:x/*`;
const denial = { Effect: 'Deny', Action: '*' };
const faultOf = (Statement: object) =>
  foreignRestriction(readPolicy(JSON.stringify({ Version: '2012-10-17', Statement })), OWN);

test.each([
  { ...denial, Resource: arn(OTHER) },
  { ...denial, Resource: [arn(OTHER), arn(OWN, 'kms')] },
  { Effect: 'Allow', Action: '*', NotResource: arn(OTHER) },
  { ...denial, Resource: '*', Condition: { StringEquals: { 'aws:PrincipalAccount': OTHER } } },
  {
    ...denial,
    Resource: '*',
    Condition: { ArnLike: { 'aws:PrincipalArn': `arn:aws:iam::${OTHER}:user/*` } },
  },
])('%j restricts nothing', (statement) => {
  expect(faultOf(statement)).toContain(`the account ${OTHER}. Write ${OWN} or *`);
});

test.each([
  { ...denial, Resource: [arn(OTHER), arn(OWN)] },
  { ...denial, Resource: [arn(OTHER), 'arn:aws:s3:::bucket'] },
  { ...denial, Resource: arn('*') },
  { ...denial, Resource: arn(OTHER, 'kms') },
  { ...denial, NotResource: arn(OTHER) },
  { Effect: 'Allow', Action: '*', Resource: arn(OTHER) },
  { ...denial, Resource: '*', Condition: { StringNotEquals: { 'aws:PrincipalAccount': OTHER } } },
])('%j is accepted', (statement) => {
  expect(faultOf(statement)).toBeUndefined();
});
