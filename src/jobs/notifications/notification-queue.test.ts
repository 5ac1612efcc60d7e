/** What becomes of notifications when their receiver is slow, away or refuses them. */
import { Registry } from 'prom-client';
import { beforeEach, expect, test } from 'vitest';
import { NOTIFICATIONS_WAITING_MAX } from '../../base/limits/catalog.ts';
import { systemTimers, type Timers } from '../../host/timers.ts';
import type { Delivery, Notification } from '../../substrate/notifications/api.ts';
import { notificationCounter } from '../metrics.ts';
import { NotificationQueue } from './notification-queue.ts';

let registry: Registry;
/** Ids of the notifications in the order in which they were attempted. */
let attempts: string[];
let answer: (notification: Notification) => Promise<Delivery>;
let pauses: { readonly delayMs: number; readonly end: () => void }[];
let log: object[];
let elapsedMs: number;

beforeEach(() => {
  registry = new Registry();
  [attempts, pauses, log, elapsedMs] = [[], [], [], 0];
  answer = async () => ({ kind: 'taken' });
});

/** Timers end when the test says so. */
const timers: Timers = {
  ...systemTimers,
  after(delayMs, end) {
    const timer = { delayMs, end };
    pauses.push(timer);
    return () => pauses.splice(pauses.indexOf(timer), 1);
  },
};

function newQueue(): NotificationQueue {
  return new NotificationQueue({
    receiver: {
      name: 'webhook',
      wants: ({ topicArn }) => topicArn !== 'none',
      send(notification) {
        attempts.push(notification.id);
        return answer(notification);
      },
    },
    clock: { elapsedMs: () => elapsedMs },
    logger: { warn: (fields: object) => log.push(fields) } as never,
    counter: notificationCounter(registry),
    timers,
  });
}

/** `id` is the query's name and a number. */
const of = (id: string): Notification => ({
  id,
  topicArn: 'arn',
  queryArn: id.slice(0, 1),
  type: 'T',
  body: '{}',
});
const failed = async (): Promise<Delivery> => ({ kind: 'failed', reason: 'away' });

async function counted(): Promise<Record<string, number>> {
  const [metric] = await registry.getMetricsAsJSON();
  const values = metric?.values ?? [];
  return Object.fromEntries(values.map(({ labels, value }) => [labels['outcome'], value]));
}

/** Ends the pause between two attempts, and returns how long it was. */
async function endPause(): Promise<number> {
  const isPause = ({ delayMs }: { delayMs: number }) => delayMs !== 10_000 && delayMs !== 60_000;
  await expect.poll(() => pauses.some(isPause)).toBe(true);
  const [pause] = pauses.splice(pauses.findIndex(isPause), 1);
  pause?.end();
  return pause?.delayMs ?? 0;
}

test('a failed notification is tried again, after longer pauses, before the next of its query', async () => {
  const queue = newQueue();
  answer = ({ queryArn }) => (queryArn === 'a' ? failed() : Promise.resolve({ kind: 'taken' }));
  for (const id of ['a1', 'a2', 'b1', 'b2']) queue.add(of(id));
  expect([await endPause(), await endPause(), await endPause()]).toEqual([1000, 2000, 4000]);
  answer = async () => ({ kind: 'taken' });
  await endPause();
  await expect.poll(() => attempts.at(-1)).toBe('a2');
  expect(attempts.filter((id) => id.startsWith('a'))).toEqual(['a1', 'a1', 'a1', 'a1', 'a1', 'a2']);
  expect(attempts.filter((id) => id.startsWith('b'))).toEqual(['b1', 'b2']);
  await expect.poll(counted).toEqual({ sent: 4 });
  expect(log).toEqual([{ receiver: 'webhook', failures: 1, dropped: 0, reason: 'away' }]);
});

test('a refused one is dropped at once, and one that nobody takes after an hour', async () => {
  const queue = newQueue();
  answer = async () => ({ kind: 'refused', reason: 'gone' });
  queue.add(of('a1'));
  await expect.poll(counted).toEqual({ refused: 1 });
  answer = failed;
  queue.add(of('a2'));
  await expect.poll(() => attempts).toEqual(['a1', 'a2']);
  elapsedMs = 3_700_000;
  await endPause();
  await expect.poll(counted).toEqual({ refused: 1, dropped: 1 });
});

test('the oldest give way when too many wait for a receiver that does not answer', async () => {
  const queue = newQueue();
  answer = () => new Promise(() => {});
  const count = NOTIFICATIONS_WAITING_MAX + 3;
  for (let at = 0; at < count; at++) queue.add(of(`a${at}`));
  queue.add({ ...of('a'), topicArn: 'none' });
  expect(await counted()).toEqual({ dropped: 2 });
  expect(attempts).toEqual(['a0']);
});

test('an answer that does not come in time is a failure', async () => {
  const queue = newQueue();
  answer = () => new Promise(() => {});
  queue.add(of('a1'));
  expect(pauses.map(({ delayMs }) => delayMs)).toEqual([10_000]);
  pauses[0]?.end();
  expect(await endPause()).toBe(1000);
  expect(attempts).toEqual(['a1', 'a1']);
});

test('a stop sends what waits, and gives up what is not taken soon', async () => {
  const queue = newQueue();
  answer = failed;
  for (const id of ['a1', 'b1']) queue.add(of(id));
  await expect.poll(() => pauses.filter(({ delayMs }) => delayMs === 1000)).toHaveLength(2);
  answer = ({ id }) => (id === 'a1' ? Promise.resolve({ kind: 'taken' }) : new Promise(() => {}));
  const stopped = queue.stop();
  await expect.poll(counted).toEqual({ sent: 1 });
  pauses.find(({ delayMs }) => delayMs === 500)?.end();
  await stopped;
  expect(await counted()).toEqual({ sent: 1, dropped: 1 });
  expect(log.at(-1)).toEqual({
    receiver: 'webhook',
    failures: 1,
    dropped: 1,
    reason: 'no answer in time',
  });
});
