import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Facts } from './facts.ts';
import { Permissions } from './permissions.ts';
import { readPolicy } from './policy.ts';

const NO_FACTS = { facts: () => undefined, state: {} };
const NAMES = ['plant', 'plant2', 'a.b', '...'];
const ACTIONS = ['Select', 'WriteRecords', 'DeleteTable'];

const action = fc.constantFrom(...ACTIONS.map((name) => `timestream:${name}`));
const resource = fc
  .tuple(fc.constantFrom(...NAMES), fc.constantFrom(...NAMES))
  .map(([database, table]) => `database/${database}/table/${table}`);

/** A pattern that fits the text: some of its characters are replaced by wildcards. */
function patternOf(text: string): fc.Arbitrary<string> {
  const kept = fc.constantFrom('same', 'same', 'one', 'any');
  return fc
    .array(kept, { minLength: text.length, maxLength: text.length })
    .map((choice) =>
      [...text]
        .map((sign, at) => ({ same: sign, one: '?', any: '*' })[choice[at] ?? 'same'])
        .join(''),
    );
}

const statement = fc
  .tuple(fc.constantFrom('Allow', 'Deny'), action, resource.chain(patternOf))
  .map(([Effect, Action, end]) => ({ Effect, Action, Resource: `arn:aws:timestream:*:*:${end}` }));

test('whatever else policies say, an explicit deny wins', async () => {
  const asking = fc.tuple(action, resource).chain(([asked, wanted]) =>
    fc.record({
      asked: fc.constant(asked),
      wanted: fc.constant(wanted),
      denied: patternOf(wanted),
      before: fc.array(statement),
      after: fc.array(statement),
    }),
  );
  await fc.assert(
    fc.property(asking, ({ asked, wanted, denied, before, after }) => {
      const deny = {
        Effect: 'Deny',
        Action: asked.toUpperCase(),
        Resource: `arn:aws:timestream:*:*:${denied}`,
      };
      const allow = { Effect: 'Allow', Action: '*', Resource: '*' };
      const all = [allow, ...before, deny, ...after, allow];
      const policies = all.map((Statement) => readPolicy(JSON.stringify({ Statement })));
      const question = { accountId: '123456789012', action: asked, resource: wanted };
      const permissions = new Permissions(policies);
      expect(permissions.evaluate({ ...question, ...NO_FACTS })).toBe('denied');
      expect(permissions.evaluate({ ...question, ...NO_FACTS })).toBe('denied');
    }),
  );
});

test('what no statement allows is not allowed', async () => {
  await fc.assert(
    fc.property(fc.array(statement), action, resource, (statements, asked, wanted) => {
      const denying = statements.map((each) => ({ ...each, Effect: 'Deny' }));
      const policies = denying.map((Statement) => readPolicy(JSON.stringify({ Statement })));
      const question = { accountId: '123456789012', action: asked, resource: wanted };
      const verdict = new Permissions(policies).evaluate({ ...question, ...NO_FACTS });
      expect(verdict).not.toBe('allowed');
    }),
  );
});

test('what is remembered of one request is right for the next', async () => {
  const condition = fc.record(
    {
      StringEquals: fc.record({ 'aws:ResourceTag/team': fc.constantFrom('red', 'blue') }),
      Bool: fc.record({ 'aws:SecureTransport': fc.boolean() }),
    },
    { requiredKeys: [] },
  );
  const conditional = fc.tuple(statement, condition).map(([each, Condition]) => {
    return { ...each, Condition };
  });
  const states = { red: {}, blue: {} };
  const request = fc.record({
    action,
    resource,
    team: fc.constantFrom('red', 'blue'),
    isSecure: fc.boolean(),
  });
  await fc.assert(
    fc.property(fc.array(conditional), fc.array(request), (statements, requests) => {
      const policies = statements.map((Statement) => readPolicy(JSON.stringify({ Statement })));
      const permissions = new Permissions(policies);
      for (const { team, isSecure, ...asked } of requests) {
        const values: Readonly<Record<string, readonly string[]>> = {
          'aws:resourcetag/team': [team],
          'aws:securetransport': [String(isSecure)],
        };
        const facts: Facts = (key) => values[key];
        const question = { accountId: '123456789012', ...asked, facts, state: states[team] };
        expect(permissions.evaluate(question)).toBe(new Permissions(policies).evaluate(question));
      }
    }),
  );
});
