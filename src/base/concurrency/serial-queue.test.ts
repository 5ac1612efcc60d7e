import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { KeyedQueue, SerialQueue } from './serial-queue.ts';

function recorder() {
  const events: string[] = [];
  const task = (name: string) => async () => {
    events.push(`start ${name}`);
    await nextTurn();
    events.push(`end ${name}`);
    return name;
  };
  return { events, task };
}

it('runs tasks one at a time, in order', async () => {
  const { events, task } = recorder();
  const queue = new SerialQueue();
  const results = Promise.all([queue.run(task('a')), queue.run(task('b'))]);
  expect(queue.isIdle).toBe(false);
  await queue.drained();
  expect(events).toEqual(['start a', 'end a', 'start b', 'end b']);
  expect(queue.isIdle).toBe(true);
  expect(await results).toEqual(['a', 'b']);
});

it('reports an error to its caller only', async () => {
  const queue = new SerialQueue();
  const failing = queue.run(() => Promise.reject(new Error('broken')));
  const next = queue.run(async () => 'fine');
  await expect(failing).rejects.toThrow('broken');
  expect(await next).toBe('fine');
  await expect(queue.drained()).resolves.toBeUndefined();
});

it('serializes tasks by key, also those that arrive after the first has finished', async () => {
  const { events, task } = recorder();
  const queue = new KeyedQueue();
  const first = queue.run('x', task('a'));
  const rest = [queue.run('x', task('b')), queue.run('y', task('other'))];
  await first;
  await Promise.all([...rest, queue.run('x', task('c'))]);
  expect(events.slice(0, 2)).toEqual(['start a', 'start other']);
  const ofX = events.filter((event) => !event.endsWith('other'));
  expect(ofX).toEqual(['start a', 'end a', 'start b', 'end b', 'start c', 'end c']);
});
