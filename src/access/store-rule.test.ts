import { describe, expect, test } from 'vitest';
import { newCatalog } from '../../test/support/components/new-catalog.ts';
import { Callers } from './callers.ts';
import { StoreRule, type StoreRuleOptions } from './store-rule.ts';

const [OWN, ANN, BOB] = ['000000000000', '111111111111', '222222222222'] as const;
const keyOf = (accountId?: string) => ({
  accessKeyId: `KEY${accountId}`,
  secretAccessKey: 'secret',
  ...(accountId && { accountId }),
});

function ruleFor(options: Partial<StoreRuleOptions>): StoreRule {
  const keys = [keyOf(), keyOf(ANN), keyOf(BOB)];
  return new StoreRule({ keys, accountId: OWN, grants: [], objectBucket: undefined, ...options });
}

describe('the buckets of a store', () => {
  test('are all for the own account, and for others as they were given', () => {
    const grants = [
      { accountId: ANN, bucket: 'ann' },
      { accountId: ANN, bucket: 'shared-*' },
      { accountId: BOB, bucket: '*' },
    ];
    const rule = ruleFor({ grants, objectBucket: 'shared-objects' });
    const buckets = ['ann', 'ann-2', 'shared-files', 'shared-', 'shared', 'shared-objects'];
    const allowed = (account: string) => buckets.filter((each) => rule.allows(account, each));
    expect(allowed(OWN)).toEqual(buckets);
    expect(allowed(ANN)).toEqual(['ann', 'shared-files', 'shared-']);
    expect(allowed(BOB)).toEqual(buckets.slice(0, -1));
    expect(allowed('333333333333')).toEqual([]);
  });

  test('are all for an account that is the only one with keys', () => {
    const only = ruleFor({ keys: [keyOf(ANN), keyOf(ANN)], objectBucket: 'objects' });
    expect([ANN, OWN, BOB].map((account) => only.allows(account, 'objects'))).toEqual([
      true,
      true,
      false,
    ]);
    expect(ruleFor({ keys: [keyOf(ANN), keyOf(BOB)] }).allows(ANN, 'files')).toBe(false);
  });

  test('are refused to users whose account may not use them, whatever their policies say', async () => {
    const { catalog } = await newCatalog();
    const storeRule = ruleFor({ grants: [{ accountId: ANN, bucket: 'ann' }] });
    const keys = [keyOf(), keyOf(ANN)];
    const callers = new Callers({ keys, accountId: OWN, areVerified: true, storeRule });
    await callers.open(catalog);
    const { id } = await callers.users!.create(ANN, { name: 'eve', path: '/', tags: [] });
    const document = '{"Statement":{"Effect":"Allow","Action":"*","Resource":"*"}}';
    await callers.users!.putPolicy(ANN, 'eve', { name: 'all', document });
    const eve = callers.creatorOf(ANN, id, 'task');
    for (const caller of [eve, callers.creatorOf(ANN, undefined, 'task')]) {
      caller.require('s3:GetObject', 'ann/files/a');
      caller.require('timestream:Select', 'database/files/table/a');
      expect(() => caller.require('s3:GetObject', 'files/ann/a')).toThrow(
        `User: ${caller.arn} is not authorized to perform: s3:GetObject on resource: ` +
          'arn:aws:s3:::files/ann/a because no resource-based policy allows the s3:GetObject action',
      );
      expect(() => caller.require('s3:ListBucket', 'files')).toThrow('arn:aws:s3:::files because');
    }
  });
});
