import { describe, expect, test } from 'vitest';
import { type CatalogWorld, newCatalog } from '../../test/support/components/new-catalog.ts';
import type { Caller, Origin } from '../base/caller.ts';
import type { AccessKey } from '../host/credentials.ts';
import { Callers } from './callers.ts';

const origin: Origin = { region: 'eu-west-1', address: '127.0.0.1', scheme: 'http' };
const keys = [
  { accessKeyId: 'A', secretAccessKey: 'a' },
  { accessKeyId: 'B', secretAccessKey: 'b', accountId: '000000000001' },
];

/** A server alone knows callers at once. */
function callerIn(callers: Callers, accessKeyId: string | undefined, from: Partial<Origin> = {}) {
  return callers.callerOf(accessKeyId, { ...origin, ...from }) as Caller;
}

describe('Callers', () => {
  const callers = new Callers({ keys, accountId: '999999999999', areVerified: true });

  test('know the account of each key', () => {
    expect(callerIn(callers, 'A').accountId).toBe('999999999999');
    expect(callerIn(callers, 'B').arn).toBe('arn:aws:iam::000000000001:user/B');
    expect([undefined, 'A', 'B'].map((id) => callers.accountOf(id))).toEqual([
      '999999999999',
      '999999999999',
      '000000000001',
    ]);
  });

  test('refuse a key that nobody has', () => {
    expect(callers.secretOf?.('C')).toBeUndefined();
    expect(() => callers.callerOf('C', origin)).toThrow(/security token/);
    expect(() => callers.callerOf(undefined, origin)).toThrow(/security token/);
  });

  test('take everybody where requests need no signature', () => {
    const open = new Callers({ keys, accountId: '999999999999', areVerified: false });
    expect(open.secretOf).toBeUndefined();
    expect(callerIn(open, undefined).arn).toBe('arn:aws:iam::999999999999:user/anonymous');
  });
});

describe('users', () => {
  const account = '000000000000';
  const [first, second] = ['FIRST', 'SECOND'].map((accessKeyId) => {
    return { accessKeyId, secretAccessKey: `secret of ${accessKeyId}` };
  }) as [AccessKey, AccessKey];
  const allowing = (Action: string): string =>
    JSON.stringify({ Statement: { Effect: 'Allow', Action, Resource: '*' } });

  async function opened(world: Pick<CatalogWorld, 'catalog'>, keys: readonly AccessKey[]) {
    const warnings: unknown[] = [];
    const logger = { warn: (about: unknown) => void warnings.push(about) };
    const callers = new Callers({ keys, accountId: account, areVerified: true, logger });
    await callers.open(world.catalog);
    return { callers, users: callers.users!, warnings };
  }

  test('keep their secrets when a key of credentials.json is replaced', async () => {
    const world = await newCatalog();
    const { users } = await opened(world, [first]);
    await users.create(account, { name: 'ann', path: '/', tags: [] });
    const { accessKeyId, secretAccessKey } = await users.createKey(account, 'ann');
    const stored = JSON.stringify([...world.catalog.own.state.users.values()]);
    expect(stored).toContain(accessKeyId);
    expect(stored).not.toContain(secretAccessKey);
    const again = await world.reopen();
    await opened(again, [first, second]);
    const later = await opened(again, [second]);
    expect(later.callers.secretOf?.(accessKeyId)).toBe(secretAccessKey);
    expect(later.warnings).toEqual([]);
  });

  test('are told when no key is left that opens a secret', async () => {
    const world = await newCatalog();
    const { users } = await opened(world, [first]);
    await users.create(account, { name: 'ann', path: '/', tags: [] });
    const { accessKeyId } = await users.createKey(account, 'ann');
    const later = await opened(world, [second]);
    expect(later.callers.secretOf?.(accessKeyId)).toBeUndefined();
    expect(later.warnings).toMatchObject([{ user: 'ann', accessKeyId, sealedBy: ['FIRST'] }]);
    const [key] = later.users.user(account, 'ann').keys;
    expect(key && later.users.isUsable(key)).toBe(false);
    expect(later.callers.unusableKeys()).toMatchObject([{ key: { id: accessKeyId } }]);
  });

  test('work again after one start with a key that was replaced too early', async () => {
    const world = await newCatalog();
    const { users } = await opened(world, [first]);
    await users.create(account, { name: 'ann', path: '/', tags: [] });
    const { accessKeyId, secretAccessKey } = await users.createKey(account, 'ann');
    await opened(world, [second]);
    await opened(world, [first, second]);
    const { callers } = await opened(world, [second]);
    expect(callers.secretOf?.(accessKeyId)).toBe(secretAccessKey);
    expect(callers.unusableKeys()).toEqual([]);
  });

  describe('whose policies ask for tags', () => {
    const select = ['timestream:Select', 'database/plant/table/motors'] as const;
    const arn = `arn:aws:timestream:us-east-1:${account}:${select[1]}`;
    const names = { database: 'plant', table: 'motors' };
    const ifTeamIs = (team: string, more: object = {}): string => {
      const Condition = { StringEquals: { 'aws:ResourceTag/team': team }, ...more };
      return JSON.stringify({
        Statement: { Effect: 'Allow', Action: '*', Resource: '*', Condition },
      });
    };
    const tagged = (value: string) => [{ key: 'team', value }];

    /** A table of the red team, and ann, who may use what is red. */
    async function redTable(more?: object) {
      const { catalog } = await newCatalog();
      const { users, callers } = await opened({ catalog }, [first]);
      await catalog.own.createDatabase({ name: names.database, region: 'us-east-1' });
      await catalog.own.createTable({ ...names, tags: tagged('red') });
      await users.create(account, { name: 'ann', path: '/', tags: [] });
      await users.putPolicy(account, 'ann', { name: 'p', document: ifTeamIs('red', more) });
      const { accessKeyId } = await users.createKey(account, 'ann');
      const may = (from: Partial<Origin> = {}): boolean => {
        try {
          callerIn(callers, accessKeyId, from).require(...select);
          return true;
        } catch (error) {
          if (/not authorized/.test(String(error))) return false;
          throw error;
        }
      };
      return { catalog: catalog.own, users, may };
    }

    test('notice at once when the tags of a table change', async () => {
      const { catalog, may } = await redTable();
      expect([may(), may()]).toEqual([true, true]);
      await catalog.tagResource(arn, tagged('blue'));
      expect([may(), may()]).toEqual([false, false]);
      await catalog.tagResource(arn, tagged('red'));
      expect(may()).toBe(true);
      await catalog.untagResource(arn, ['team']);
      expect(may()).toBe(false);
    });

    test('notice at once when the table is another one with the same name', async () => {
      const { catalog, may } = await redTable();
      expect(may()).toBe(true);
      await catalog.deleteTable(names);
      expect(may()).toBe(false);
      await catalog.createTable({ ...names, tags: tagged('blue') });
      expect(may()).toBe(false);
      await catalog.deleteTable(names);
      await catalog.createTable({ ...names, tags: tagged('red') });
      expect(may()).toBe(true);
    });

    test('notice at once when their policies change, or they are deleted', async () => {
      const { users, may } = await redTable();
      expect(may()).toBe(true);
      await users.putPolicy(account, 'ann', { name: 'p', document: ifTeamIs('blue') });
      expect(may()).toBe(false);
      await users.putPolicy(account, 'ann', { name: 'p', document: ifTeamIs('red') });
      expect(may()).toBe(true);
      const [key] = users.user(account, 'ann').keys;
      await users.deleteKey(account, { name: 'ann', id: key!.id });
      expect(may).toThrow(/security token/);
    });

    test('are asked for the address of each request', async () => {
      const { catalog, may } = await redTable({ IpAddress: { 'aws:SourceIp': '10.0.0.0/8' } });
      const answers = () => ['10.1.2.3', '11.1.2.3', '10.1.2.3'].map((address) => may({ address }));
      expect(answers()).toEqual([true, false, true]);
      await catalog.tagResource(arn, tagged('blue'));
      expect(answers()).toEqual([false, false, false]);
    });
  });

  test('may do no more than their boundary, and what shared policies say at the moment', async () => {
    const world = await newCatalog();
    const { users, callers } = await opened(world, [first]);
    const policies = callers.policies!;
    const about = { path: '/plant/', description: '', tags: [] };
    const document = allowing('timestream:Select');
    const { arn } = await policies.create(account, { ...about, name: 'readers', document });
    expect(arn).toBe(`arn:aws:iam::${account}:policy/plant/readers`);
    await users.create(account, { name: 'ann', path: '/', tags: [], boundary: arn });
    await users.putPolicy(account, 'ann', { name: 'p', document: allowing('*') });
    const { accessKeyId } = await users.createKey(account, 'ann');
    const outcome = (action: 'Select' | 'WriteRecords'): string => {
      try {
        callerIn(callers, accessKeyId).require(`timestream:${action}`, 'x');
        return 'done';
      } catch (error) {
        return String(error)
          .replace(/^.* because no /, '')
          .replace(/ allows .*$/, '');
      }
    };
    const both = () => [outcome('Select'), outcome('WriteRecords')];
    expect(both()).toEqual(['done', 'permissions boundary']);
    const writing = { document: allowing('timestream:WriteRecords'), isInUse: true };
    const { id } = await policies.addVersion(account, arn, writing);
    expect([id, ...both()]).toEqual(['v2', 'permissions boundary', 'done']);
    await expect(policies.delete(account, arn)).rejects.toThrow(/attached to entities/);
    await users.bound(account, 'ann', undefined);
    await users.deletePolicy(account, 'ann', 'p');
    expect(both()).toEqual(['identity-based policy', 'identity-based policy']);
    await users.attach(account, 'ann', arn);
    expect(both()).toEqual(['identity-based policy', 'done']);
    await policies.useVersion(account, arn, 'v1');
    expect(both()).toEqual(['done', 'identity-based policy']);
    await users.detach(account, 'ann', arn);
    await expect(policies.delete(account, arn)).rejects.toThrow(/more than one version/);
    await policies.deleteVersion(account, arn, 'v2');
    await policies.delete(account, arn);
    await expect(users.attach(account, 'ann', arn)).rejects.toThrow(/does not exist/);
  });

  test('lend what they may do at the moment to work that is done for them', async () => {
    const world = await newCatalog();
    const { users, callers } = await opened(world, [first]);
    const { id } = await users.create(account, { name: 'ann', path: '/', tags: [] });
    const select = () => callers.creatorOf(account, id, 'task').require('timestream:Select', 'x');
    expect(select).toThrow(/not authorized to perform: timestream:Select/);
    await users.putPolicy(account, 'ann', { name: 'p', document: allowing('timestream:*') });
    expect(select).not.toThrow();
    await users.deletePolicy(account, 'ann', 'p');
    expect(select).toThrow(/not authorized/);
    await users.delete(account, 'ann');
    await users.create(account, { name: 'ann', path: '/', tags: [] });
    expect(select).toThrow(/does not exist any more/);
  });
});
