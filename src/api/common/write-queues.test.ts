import { expect, test } from 'vitest';
import { WriteQueues } from './write-queues.ts';

test.each([{ 'content-length': '20' }, {}])(
  'a small write with the headers %j starts while a bulk write holds its turn',
  async (headers) => {
    const timers = { after: () => () => {} };
    const queues = new WriteQueues({ clock: { elapsedMs: () => 0 }, timers });
    const started: number[] = [];
    const start = async (head: Record<string, string>, bytes: number) => {
      const queue = queues.forRequest({ headers: head });
      await queue.admit('a');
      await queue.enter({ account: 'a', bytes, isGone: () => false });
      started.push(bytes);
    };
    await start({}, 1e6);
    void start({}, 2e6);
    await start(headers, 20);
    expect(started).toEqual([1e6, 20]);
  },
);
