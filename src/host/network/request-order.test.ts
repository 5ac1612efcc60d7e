/** Requests that would wait for too long are refused, and those whose clients have gone are left. */
import { expect, test, vi } from 'vitest';
import { RequestOrder } from './request-order.ts';

const MEGABYTE = 1024 * 1024;
const TAKEN_MS = 250;

function ordered(underWayMax?: number) {
  let nowMs = 0;
  const late = new Set<() => void>();
  const after = (_: number, callback: () => void) => {
    late.add(callback);
    return () => late.delete(callback);
  };
  const around = { clock: { elapsedMs: () => nowMs }, timers: { after } };
  const order = new RequestOrder({ ...around, ...(underWayMax !== undefined && { underWayMax }) });
  const done: string[] = [];
  const taking: (() => void)[] = [];
  return {
    done,
    order,
    /** Sends a request, which takes its time from the next call of `finish` on. */
    async send(name: string, { client = new AbortController(), account = 'a' } = {}) {
      await order.admit(account);
      const isGone = () => client.signal.aborted;
      const begun = await order.enter({ account, bytes: MEGABYTE, isGone });
      await new Promise<void>((resolve) => taking.push(resolve));
      nowMs += TAKEN_MS;
      done.push(name);
      begun.next();
      return begun;
    },
    async finish(requests: number) {
      for (let at = 0; at < requests; at++) {
        await vi.waitFor(() => expect(taking).not.toEqual([]));
        taking.shift()?.();
      }
    },
    giveUp() {
      for (const callback of [...late]) callback();
    },
  };
}

const turn = () => new Promise((resolve) => setImmediate(resolve));

test('requests begin one after the other, and the last ones wait outside', async () => {
  const { done, send, finish } = ordered();
  await Promise.all([send('first'), finish(1)]);
  const names = Array.from({ length: 20 }, (_, at) => String(at));
  const sent = names.map(async (name, at) => {
    for (let turns = 0; turns < at; turns++) await turn();
    await send(name);
  });
  await Promise.all([...sent, finish(names.length)]);
  expect(done).toEqual(['first', ...names]);
});

test('a request is refused when it has waited for too long', async () => {
  const { done, send, finish, giveUp } = ordered();
  await Promise.all([send('first'), finish(1)]);
  const waiting = [send('a'), send('b'), send('c')];
  await turn();
  const late = send('late');
  await turn();
  giveUp();
  await expect(late).rejects.toThrow('Server overloaded');
  // The last request that was let in has waited for as long, and is refused as well.
  await expect(waiting[2]).rejects.toThrow('Server overloaded');
  await Promise.allSettled([...waiting, finish(1)]);
  await Promise.all([send('again'), finish(1)]);
  expect(done).toEqual(['first', 'a', 'again']);
});

test('a client that has gone costs nothing', async () => {
  const { done, send, finish } = ordered();
  const client = new AbortController();
  const waiting = [send('a'), send('b', { client }), send('c')];
  await turn();
  client.abort();
  await Promise.allSettled([...waiting, finish(2)]);
  expect(done).toEqual(['a', 'c']);
});

test('an account with one request does not wait for the many of another', async () => {
  const { done, send, finish } = ordered();
  await Promise.all([send('first'), finish(1)]);
  const many = Array.from({ length: 10 }, (_, at) => send(`many ${at}`));
  await turn();
  const one = send('one', { account: 'b' });
  await Promise.all([...many, one, finish(11)]);
  expect(done.indexOf('one')).toBeLessThan(4);
});

test('only so many requests are under way', async () => {
  const { done, send, finish } = ordered(2);
  const waiting = [send('a'), send('b'), send('c')];
  await finish(2);
  const [first] = await Promise.all(waiting.slice(0, 2));
  await turn();
  expect(done).toEqual(['a', 'b']);
  first?.leave();
  await Promise.all([waiting[2], finish(1)]);
  expect(done).toEqual(['a', 'b', 'c']);
});

test('behind a line that is too long, bodies are dropped at once and refused later', async () => {
  const { order, send, finish, giveUp } = ordered();
  await Promise.all([send('first'), finish(1)]);
  const dropped: number[] = [];
  const refused: number[] = [];
  for (let at = 0; at < 1000; at++) {
    order.admit('a', { drop: () => dropped.push(at) })?.catch(() => refused.push(at));
  }
  await turn();
  expect(dropped[0]).toBeGreaterThanOrEqual(500);
  expect(dropped.at(-1)).toBe(999);
  expect(refused).toEqual([]);
  expect(order.admit('b')).toBeUndefined();
  giveUp();
  await turn();
  expect(refused).toEqual(expect.arrayContaining(dropped));
});

test('a queued request whose client has disconnected lets the next one in at once', async () => {
  const { order, send, finish } = ordered();
  await Promise.all([send('first'), finish(1)]);
  await turn();
  expect(order.admit('a')).toBeUndefined();
  void order.admit('a', { isGone: () => true });
  const onAdmitted = vi.fn();
  void order.admit('a')?.then(onAdmitted);
  await turn();
  expect(onAdmitted).not.toHaveBeenCalled();
  (await order.enter({ account: 'a', bytes: 0, isGone: () => false })).leave();
  await turn();
  expect(onAdmitted).toHaveBeenCalled();
});
