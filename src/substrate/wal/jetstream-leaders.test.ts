import { expect, test } from 'vitest';
import { leaderMover } from './jetstream-leaders.ts';

/** Returns the moves that an owner in zone a makes in five checks, and its last finding. */
async function movesFrom(start: string, { servers = ['abc'], isOut = false } = {}) {
  let check = 0;
  const moves: string[] = [];
  const lanes = [...start].map((first, at) => {
    let leader = first;
    return {
      check: async () => true,
      servers: async () => {
        const heard = [...(servers[check] ?? servers.at(-1)!)].filter((each) => each !== leader);
        return { leader, ready: heard, heard, behind: [] };
      },
      changeLeader: async (to = 'any') => {
        moves.push(`${at} to ${to}`);
        leader = to;
      },
    };
  });
  const options = { lanes, zone: 'a', isSplit: () => isOut, onGone: () => moves.push('gone') };
  const moveLeader = leaderMover(options);
  for (; check < 4; check++) await moveLeader();
  return [...moves, await moveLeader()];
}

test.each([
  ['bc', []],
  ['ab', ['0 to c']],
  ['ca', ['1 to b']],
  ['cc', ['1 to b']],
  ['aa', ['0 to b', '1 to c']],
])('the leaders %s are parted with the fewest moves', async (start, moves) => {
  expect(await movesFrom(start)).toEqual([...moves, 'apart']);
});

test('leaders stay, and are watched closely, while a server or a zone is out', async () => {
  expect(await movesFrom('cc', { servers: ['ac'] })).toEqual(['misplaced']);
  expect(await movesFrom('cc', { isOut: true })).toEqual(['misplaced']);
});

test('no leader steps down for a server that was lost just before the first check', async () => {
  expect(await movesFrom('ac', { servers: ['abc', 'ac'] })).toEqual(['misplaced']);
});
