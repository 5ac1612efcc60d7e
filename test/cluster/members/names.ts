/** Settings that were copied from another member, or mistyped, do not go unnoticed. */
import { expect, test } from 'vitest';
import { rowsOf } from '../../support/sql/rows.ts';
import { cluster } from '../shared-cluster.ts';

test('a member does not start under the name of a running one', async () => {
  const addressOfA = async () => {
    const members = await rowsOf(cluster.member('b').query, 'SHOW MEMBERS');
    return members.find(([name]) => name === 'member-a')![2];
  };
  const url = await addressOfA();
  const starting = cluster.startProcess('copy', 'b', ['--member', 'member-a', '--zone', 'bb']);
  await expect(starting).rejects.toThrow(`the member at ${url} is also named member-a`);
  await expect(starting).rejects.toThrow('no reachable NATS server is named bb');
  await expect.poll(addressOfA).toBe(url);
});
