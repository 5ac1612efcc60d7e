import { expect, it } from 'vitest';
import { type CancelWait, Semaphore, type SemaphoreOptions } from './semaphore.ts';

/** Places whose tasks end when the test says so. */
class Bench {
  /** Names of the tasks that have begun, in this order. */
  readonly begun: string[] = [];
  readonly refused: string[] = [];
  readonly places: Semaphore;
  readonly #ends = new Map<string, () => void>();

  constructor(count: number, options?: SemaphoreOptions) {
    this.places = new Semaphore(count, options);
  }

  /** Adds tasks of an account, such as a1, a2 and a3. */
  async add(account: string, count: number): Promise<void> {
    for (let at = 1; at <= count; at++) {
      const name = `${account}${at}`;
      const task = (): Promise<void> => {
        this.begun.push(name);
        return new Promise((resolve) => this.#ends.set(name, resolve));
      };
      this.places.run(task, account).catch(() => this.refused.push(name));
    }
    await settled();
  }

  /** Ends tasks, and returns those that begin instead. */
  async end(...names: readonly string[]): Promise<readonly string[]> {
    const before = this.begun.length;
    for (const name of names) this.#ends.get(name)?.();
    await settled();
    return this.begun.slice(before);
  }
}

function settled(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}

it('a single account gets all permits, and its tasks run in order', async () => {
  const bench = new Bench(2);
  await bench.add('a', 5);
  expect(bench.begun).toEqual(['a1', 'a2']);
  expect(bench.places.waiting).toBe(3);
  expect(await bench.end('a2')).toEqual(['a3']);
  expect(await bench.end('a1', 'a3')).toEqual(['a4', 'a5']);
  await bench.end('a4', 'a5');
  expect(bench.places.waiting).toBe(0);
});

it('an account that arrives later gets its share although all permits are taken', async () => {
  const bench = new Bench(4);
  await bench.add('a', 10);
  await bench.add('b', 10);
  expect(bench.begun).toEqual(['a1', 'a2', 'a3', 'a4', 'b1', 'b2']);
  expect(await bench.end('a1', 'a2')).toEqual([]);
  expect(await bench.end('a3')).toEqual(['a5']);
  expect(await bench.end('b1')).toEqual(['b3']);
});

it('an account gets all permits again when the others have finished', async () => {
  const bench = new Bench(2);
  await bench.add('a', 4);
  await bench.add('b', 1);
  expect(await bench.end('a1')).toEqual([]);
  expect(await bench.end('b1')).toEqual(['a3']);
});

it('accounts with equally many permits take turns', async () => {
  const bench = new Bench(1);
  for (const account of ['a', 'b', 'c']) await bench.add(account, 3);
  expect(bench.begun).toEqual(['a1', 'b1']);
  const order: string[] = [];
  for (const name of ['a1', 'b1', 'a2', 'b2', 'c1', 'a3']) {
    order.push(...(await bench.end(name)));
  }
  expect(order).toEqual(['a2', 'b2', 'c1', 'a3', 'b3', 'c2']);
});

it('a task that fails releases its permit', async () => {
  const places = new Semaphore(1);
  const failing = places.run(() => Promise.reject(new Error('no')), 'a');
  const next = places.run(() => Promise.resolve('done'), 'a');
  await expect(failing).rejects.toThrow('no');
  expect(await next).toBe('done');
});

it('one account cannot fill the queue for others', async () => {
  const bench = new Bench(1, { lineMax: 4 });
  await bench.add('a', 10);
  expect(bench.refused).toEqual(['a6', 'a7', 'a8', 'a9', 'a10']);
  await bench.add('b', 5);
  expect(bench.begun).toEqual(['a1', 'b1']);
  expect(bench.refused.slice(5)).toEqual(['b4', 'b5']);
  expect(bench.places.waiting).toBe(6);
});

it('the queue never exceeds twice its limit, however many accounts there are', async () => {
  const bench = new Bench(1, { lineMax: 4 });
  for (let account = 0; account < 100; account++) await bench.add(`${account}-`, 3);
  expect(bench.places.waiting).toBe(8);
  expect(bench.begun).toHaveLength(2);
});

it('an account gets no more permits than its limit, even if some are free', async () => {
  const bench = new Bench(4, { maxOf: (account) => (account === 'a' ? 1 : 4) });
  await bench.add('a', 3);
  await bench.add('b', 2);
  expect(bench.begun).toEqual(['a1', 'b1', 'b2']);
  expect(await bench.end('b1')).toEqual([]);
  expect(await bench.end('a1')).toEqual(['a2']);
});

it('a task can leave the queue only before it has started', async () => {
  const bench = new Bench(1);
  await bench.add('a', 1);
  const left: CancelWait[] = [];
  const tasks = ['gone', 'late'].map((name) =>
    bench.places.run(
      async () => void bench.begun.push(name),
      'a',
      (leave) => left.push(leave),
    ),
  );
  left[0]!(new Error('nobody waits'));
  await expect(tasks[0]).rejects.toThrow('nobody waits');
  expect(bench.places.waiting).toBe(1);
  expect(await bench.end('a1')).toEqual(['late']);
  left[1]!(new Error('too late'));
  await tasks[1];
  expect(bench.places.waiting).toBe(0);
  await bench.add('b', 1);
  expect(bench.begun.at(-1)).toBe('b1');
});
