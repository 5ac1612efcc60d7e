import { expect, test } from 'vitest';
import type { TableId, TileId } from '../../base/brand.ts';
import type { TileTask } from '../policy/tile-policy.ts';
import { TaskQueue } from './task-queue.ts';

/** The table of a tile is its hundreds digit. */
function queueOf(tasks: Partial<Record<TileTask['kind'], readonly number[]>>): TaskQueue {
  const queue = new TaskQueue();
  for (const [kind, tiles] of Object.entries(tasks)) {
    for (const tile of tiles) {
      queue.add(tile as TileId, Math.floor(tile / 100) as TableId, kind as TileTask['kind']);
    }
  }
  return queue;
}

const takeAll = (queue: TaskQueue) =>
  Array.from({ length: queue.size }, () => queue.take(() => true));

test('tables take turns, however many tasks one of them has', () => {
  const queue = queueOf({ seal: [101, 102, 103, 104, 201, 301, 302] });
  expect(takeAll(queue)).toEqual([101, 201, 301, 102, 302, 103, 104]);
});

test('urgent tasks go first, but do not starve the others', () => {
  const seal = Array.from({ length: 40 }, (_, at) => 100 + at);
  const order = takeAll(queueOf({ compact: [201, 202], cut: [301], seal }));
  expect([301, 201, 202].map((tile) => order.indexOf(tile as TileId))).toEqual([7, 15, 23]);
});

test('a tile waits once, with its latest task, and kinds that may not run stay queued', () => {
  const queue = queueOf({ seal: [101, 102, 101, 103], merge: [102] });
  queue.delete(103 as TileId);
  const take = () => queue.take((kind) => kind !== 'merge');
  expect([take(), take(), queue.size]).toEqual([101, undefined, 1]);
});
