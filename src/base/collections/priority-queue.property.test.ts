import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { PriorityQueue } from './priority-queue.ts';

const NEVER = Number.POSITIVE_INFINITY;
const step = fc.record({
  kind: fc.constantFrom('set', 'set', 'set', 'lower', 'lower', 'delete', 'take'),
  key: fc.nat({ max: 40 }),
  priority: fc.nat({ max: 50 }).map((priority) => (priority === 50 ? NEVER : priority)),
});

test('a priority queue behaves like a map that is sorted by value', async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 200, size: 'max' }), (steps) => {
      const [queue, model] = [new PriorityQueue<number>(), new Map<number, number>()];
      const priorityOf = (key: number | undefined) => model.get(key ?? -1) ?? NEVER;
      for (const { kind, key, priority } of steps) {
        if (kind === 'take') {
          const due = [...model.values()].filter((each) => each <= priority / 4);
          const taken = queue.takeUpTo(priority / 4);
          expect(taken.map(priorityOf)).toEqual(due.sort((a, b) => a - b));
          for (const each of taken) model.delete(each);
        } else {
          queue[kind](key, priority);
          const next = { set: priority, lower: Math.min(priority, priorityOf(key)), delete: NEVER };
          if (next[kind] === NEVER) model.delete(key);
          else model.set(key, next[kind]);
        }
        const lowest = Math.min(...model.values());
        expect([queue.size, queue.lowest]).toEqual([model.size, lowest]);
        expect(priorityOf(queue.first)).toBe(lowest);
      }
    }),
  );
});
