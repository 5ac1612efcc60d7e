/** Tests which processes read for a member while others have another version, or are silent. */

import { once } from 'node:events';
import { serialize } from 'node:v8';
import { afterEach, expect, it, vi } from 'vitest';
import { InProcessBus } from '../../test/support/components/in-process-bus.ts';
import type { GenerationId, LogIndex, Nanos, ShardId } from '../base/brand.ts';
import { WORKER_SILENCE_MS } from '../base/limits/cluster.ts';
import { systemClock } from '../host/clock.ts';
import { systemTimers } from '../host/timers.ts';
import { aggregateOf, FRAGMENT_FORMAT, type FragmentsRequest } from '../operators/api.ts';
import { ClusterReaders } from './cluster-readers.ts';
import { MEMBER_ROLE, Members } from './members.ts';

const cleanups: (() => void)[] = [];
afterEach(() => {
  for (const cleanup of cleanups.splice(0)) cleanup();
});

const SHARD = 1 as ShardId;
const KERNEL = { keys: [], aggregates: [], time: {}, seriesFilters: [], rowFilters: [] };
const REQUEST: FragmentsRequest = {
  due: new Map([[SHARD, 7 as LogIndex]]),
  fragments: [
    aggregateOf(KERNEL, { scanId: 1, names: [], mode: { kind: 'partial' } }, [
      {
        kind: 'generation',
        generation: 3 as GenerationId,
        shard: SHARD,
        overlaps: [],
        rows: { fromTime: 0n as Nanos, untilTime: 1n as Nanos },
        columns: [4],
      },
    ]),
  ],
};

/** A member `self` of zone a, with others that say which FRAGMENT_FORMAT they know. */
function newReaders(others: Readonly<Record<string, number | undefined>>) {
  const bus = new InProcessBus(systemTimers);
  const deps = { bus, clock: systemClock, timers: systemTimers };
  const self = { name: 'self', zone: 'a', url: 'http://self' };
  const members = new Members({ ...deps, self, owned: () => new Map(), held: () => [] });
  const asked: string[] = [];
  const readers = new ClusterReaders({
    ...deps,
    members,
    probes: { reaches: () => true },
    isHeld: () => false,
    pass: async () => ({ due: new Map() }),
    readHere: () => Promise.reject(new Error('not here')),
    async post(url, _, signal) {
      asked.push(url);
      if (url.includes('busy')) await once(signal!, 'abort').then(() => signal!.throwIfAborted());
      return { status: 200, body: serialize({ kind: 'gone' }) };
    },
  });
  cleanups.push(
    () => readers.stop(),
    () => members.stop(),
  );
  for (const [name, partsFormat] of Object.entries(others)) {
    const [role, zone] = [name.startsWith('worker') ? 'worker' : MEMBER_ROLE, name[0] ?? ''];
    const known = partsFormat === undefined ? {} : { partsFormat };
    const status = { zone, url: `http://${name}`, holds: `${SHARD}`, ...known };
    bus.beat({ role, member: name, status });
  }
  return { readers, asked };
}

it('asks members of another form for rows, in the form that all know', async () => {
  const { readers, asked } = newReaders({
    'a-old': undefined,
    'a-new': FRAGMENT_FORMAT + 1,
    'b-same': FRAGMENT_FORMAT,
  });
  expect(readers.holdersOf(SHARD)).toEqual(['b-same', 'a-new', 'a-old']);
  const { signal } = new AbortController();
  for (const name of readers.holdersOf(SHARD)) await readers.send(name, REQUEST, signal);
  expect(asked).toEqual([
    `http://b-same/member/parts?format=${FRAGMENT_FORMAT}`,
    'http://a-new/member/rows?version=0.1.0',
    'http://a-old/member/rows?version=0.1.0',
  ]);
});

it('shares objects only with processes that know the same form', () => {
  const mixed = { 'a-old': undefined, 'b-same': FRAGMENT_FORMAT, 'worker-old': undefined };
  expect(newReaders(mixed).readers.readers).toEqual(['b-same', 'self']);
  const upgraded = { ...mixed, 'worker-new': FRAGMENT_FORMAT };
  expect(newReaders(upgraded).readers.readers).toEqual(['worker-new']);
});

it('lets a busy worker finish its work, but gives it no more until it is heard again', async () => {
  vi.useFakeTimers();
  const { readers } = newReaders({ 'worker-busy': FRAGMENT_FORMAT });
  cleanups.push(() => vi.useRealTimers());
  const failed = vi.fn();
  readers.compact('worker-busy', new Uint8Array(), new AbortController().signal).catch(failed);
  await vi.advanceTimersByTimeAsync(WORKER_SILENCE_MS - 500);
  expect(readers.workers).toEqual([]);
  expect(failed).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1000);
  expect(`${failed.mock.lastCall}`).toContain('is silent');
});
