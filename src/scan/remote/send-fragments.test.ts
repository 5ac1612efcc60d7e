/** Tests fragments whose processes are lost, reject them, or return too much data. */

import { expect, test } from 'vitest';
import type { GenerationId, LogIndex, Nanos, ShardId, TableId } from '../../base/brand.ts';
import { createRegistry } from '../../host/metrics/metrics.ts';
import {
  aggregateOf,
  type Fragment,
  type FragmentsRequest,
  type FragmentsResponse,
  type Split,
} from '../../operators/api.ts';
import { remoteFragmentMetrics } from '../metrics.ts';
import { type RemoteReaders, sendFragments } from './send-fragments.ts';

const rows = { fromTime: 0n as Nanos, untilTime: 1n as Nanos };
const kernel = { keys: [], aggregates: [], time: {}, seriesFilters: [], rowFilters: [] };
const partOf = (source: Split): Fragment => ({
  ...aggregateOf(kernel, { scanId: 1, names: [], mode: { kind: 'partial', sentBytesMax: 10 } }, [
    source,
  ]),
});
const OBJECTS = ['k1', 'k2', 'k3', 'k4'].map((key) =>
  partOf({
    kind: 'object',
    place: 0,
    rows,
    file: { key, bytes: 1, crc32: 0 },
    resident: {
      path: '',
      table: 1 as TableId,
      rows: 1,
      minTime: 0n,
      maxTime: 0n,
      dimensions: [],
      columns: [],
    },
  }),
);
const HOT = [0, 1, 2].map((shard) =>
  partOf({
    kind: 'generation',
    generation: shard as GenerationId,
    rows,
    columns: [],
    overlaps: [],
    shard: shard as ShardId,
  }),
);

const answerTo = ({ fragments }: FragmentsRequest, bytes = 1): FragmentsResponse => ({
  kind: 'read',
  results: fragments.map(() => ({ blocks: [new Uint8Array(bytes)], tiles: [] })),
});

interface Cluster {
  readonly holders?: (shard: ShardId) => readonly string[];
  send(name: string, request: FragmentsRequest, signal: AbortSignal): Promise<FragmentsResponse>;
}

function sent(parts: readonly Fragment[], cluster: Cluster, signal = new AbortController().signal) {
  const asked: string[] = [];
  let nowMs = 0;
  const others: RemoteReaders = {
    pass: async () => ({ due: new Map() }),
    isHeld: () => false,
    holdersOf: cluster.holders ?? (() => []),
    readers: ['a', 'b', 'c'],
    send(name, request, stopped) {
      asked.push(name);
      return cluster.send(name, request, stopped);
    },
    async readHere(request) {
      asked.push('here');
      return answerTo(request);
    },
  };
  const options = {
    others,
    due: new Map([0, 1, 2].map((shard) => [shard as ShardId, 7 as LogIndex])),
    clock: { nowMs: () => nowMs, elapsedMs: () => nowMs },
    timers: {
      after: () => () => {},
      every: () => () => {},
      async sleep(ms: number) {
        nowMs += ms;
      },
    },
    logger: { warn() {} },
    metrics: remoteFragmentMetrics(createRegistry()),
  };
  return { asked, answer: sendFragments(parts, options, signal) };
}

const count = (asked: readonly string[], name: string) =>
  asked.filter((each) => each === name).length;

test('a part goes on to the next process, and objects are read here in the end', async () => {
  const one = sent(OBJECTS, {
    send: async (name, request) => {
      if (name !== 'b') throw new Error('gone');
      return answerTo(request);
    },
  });
  expect(await one.answer).toMatchObject({ kind: 'read', rows: { length: OBJECTS.length } });
  expect(count(one.asked, 'b')).toBe(OBJECTS.length);
  expect(one.asked).not.toContain('here');

  const none = sent(OBJECTS, { send: () => Promise.reject(new Error('gone')) });
  expect(await none.answer).toMatchObject({ kind: 'read', rows: { length: OBJECTS.length } });
  expect(count(none.asked, 'here')).toBe(OBJECTS.length);
  expect(none.asked).toHaveLength(OBJECTS.length * 4);
});

test('hot rows of one process are asked for at once, and of the next holder when it fails', async () => {
  const { asked, answer } = sent(HOT, {
    holders: (shard) => (shard === 2 ? ['b'] : ['a', 'b']),
    send: async (name, request) => {
      if (name === 'a') return { kind: 'missing' };
      expect([...request.due.values()]).toEqual(request.fragments.map(() => 7));
      return answerTo(request);
    },
  });
  expect(await answer).toMatchObject({ kind: 'read', rows: { length: 3 } });
  expect(asked.toSorted()).toEqual(['a', 'b', 'b']);
});

test('hot rows that nobody has are asked for until somebody has taken them over', async () => {
  let tries = 0;
  const soon = sent(HOT, {
    holders: () => (++tries < 20 ? [] : ['b']),
    send: async (_, request) => answerTo(request),
  });
  expect(await soon.answer).toMatchObject({ kind: 'read' });
  const never = sent(HOT, { send: () => Promise.reject(new Error('never asked')) });
  await expect(never.answer).rejects.toMatchObject({ name: 'ServiceUnavailableException' });
  expect(never.asked).toEqual([]);
});

test('a generation that is gone has the statement planned again', async () => {
  const { answer } = sent(HOT, { holders: () => ['a'], send: async () => ({ kind: 'gone' }) });
  expect(await answer).toEqual({ kind: 'gone' });
});

/** Does not answer until it is stopped. */
const untilStopped = (signal: AbortSignal): Promise<FragmentsResponse> =>
  new Promise((_, reject) => {
    signal.addEventListener('abort', () => reject(new Error('stopped')));
  });

test('a client that waits no longer has all parts stopped, and none sent again', async () => {
  const client = new AbortController();
  const { asked, answer } = sent(
    OBJECTS,
    { send: (_, __, signal) => untilStopped(signal) },
    client.signal,
  );
  client.abort();
  await expect(answer).rejects.toMatchObject({ kind: 'cancelled' });
  expect(asked).toHaveLength(OBJECTS.length);
});

test("the client's mistake is no other process's to repeat, and stops the others", async () => {
  const { asked, answer } = sent(OBJECTS, {
    send: async (_, { fragments }, signal) =>
      fragments[0] === OBJECTS[1]
        ? { kind: 'refused', failure: 'user', text: 'no' }
        : await untilStopped(signal),
  });
  await expect(answer).rejects.toMatchObject({ kind: 'user', message: 'no' });
  expect(asked).toHaveLength(OBJECTS.length);
});

test('with too many groups, of one or of all, there is no result', async () => {
  const large = sent(OBJECTS, { send: async (_, request) => answerTo(request, 3) });
  expect(await large.answer).toEqual({ kind: 'too-many' });
  const refused = sent(OBJECTS, { send: async () => ({ kind: 'too-many' }) });
  expect(await refused.answer).toEqual({ kind: 'too-many' });
});
