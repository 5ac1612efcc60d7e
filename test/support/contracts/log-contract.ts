/** Tests that every implementation of a log has to pass. */
import { describe, expect, it } from 'vitest';
import type { LogIndex } from '../../../src/base/brand.ts';
import { systemRandom } from '../../../src/host/random.ts';
import {
  type Log,
  LogClosed,
  type Logs,
  LogTrimmed,
  StaleWriter,
} from '../../../src/substrate/wal/api.ts';

/** `create` returns new logs. */
export function describeLog(name: string, create: () => Promise<Logs>): void {
  describe(`log ${name}`, () => {
    it('starts empty and numbers its entries from zero', async () => {
      const log = await open(await create());
      expect([log.first, log.durable, log.next]).toEqual([0, 0, 0]);
      expect(await log.append(text('a'))).toBe(0);
      expect(await log.append(text('b'))).toBe(1);
      expect([log.first, log.durable, log.next]).toEqual([0, 2, 2]);
      expect(await contents(log)).toEqual(['0:a', '1:b']);
    });

    it('advances next immediately and resolves appends in order', async () => {
      const log = await open(await create());
      const order: number[] = [];
      const appends = ['a', 'b', 'c'].map(async (entry) =>
        order.push(await log.append(text(entry))),
      );
      expect(log.next).toBe(3);
      await Promise.all(appends);
      expect(order).toEqual([0, 1, 2]);
    });

    it('copies the payload before append returns', async () => {
      const log = await open(await create());
      const entry = text('mine');
      const appended = log.append(entry);
      entry.fill(0);
      await appended;
      expect(await contents(log)).toEqual(['0:mine']);
    });

    it('keeps empty entries and large ones', async () => {
      const log = await open(await create());
      const large = systemRandom.bytes(3_000_001);
      await Promise.all([log.append(text('')), log.append(large), log.append(text('after'))]);
      const found = await collect(log, 0);
      expect(found.map((entry) => entry.length)).toEqual([0, large.length, 5]);
      expect(Buffer.compare(found[1]!, large)).toBe(0);
    });

    it('keeps all entries across close and reopen', async () => {
      const logs = await create();
      const log = await open(logs);
      for (let i = 0; i < 300; i++) void log.append(text(`entry ${i}`));
      await log.append(text('last'));
      await log.close();
      const again = await open(logs);
      expect([again.first, again.durable, again.next]).toEqual([0, 301, 301]);
      const found = await contents(again);
      expect(found).toHaveLength(301);
      expect(found[299]).toBe('299:entry 299');
      expect(await again.append(text('more'))).toBe(301);
    });

    it('reads from any position, and nothing at its end', async () => {
      const log = await open(await create());
      for (let i = 0; i < 200; i++) void log.append(systemRandom.bytes(100));
      await log.append(text('z'));
      expect(await collect(log, 150)).toHaveLength(51);
      expect(await contents(log, 200)).toEqual(['200:z']);
      expect(await contents(log, 201)).toEqual([]);
    });

    it('reads up to the durable end at the time read() was called', async () => {
      const log = await open(await create());
      await log.append(text('a'));
      const entries = log.read(0 as LogIndex);
      await log.append(text('b'));
      const found: number[] = [];
      for await (const entry of entries) found.push(entry.index);
      expect(found).toEqual([0]);
    });

    it('drops truncated entries and reports that to a lagging reader', async () => {
      const logs = await create();
      const log = await open(logs);
      for (let i = 0; i < 30; i++) await log.append(systemRandom.bytes(1000));
      await log.trim(20 as LogIndex);
      expect(log.first).toBeGreaterThan(10);
      expect(log.first).toBeLessThanOrEqual(20);
      expect(await collect(log, 20)).toHaveLength(10);
      await expect(collect(log, 0)).rejects.toBeInstanceOf(LogTrimmed);
      await log.close();
      const again = await open(logs);
      expect([again.first, again.next]).toEqual([log.first, 30]);
    });

    it('keeps its position when all entries are truncated', async () => {
      const logs = await create();
      const log = await open(logs);
      for (let i = 0; i < 30; i++) await log.append(systemRandom.bytes(1000));
      await log.trim(30 as LogIndex);
      await log.close();
      const again = await open(logs);
      expect(again.next).toBe(30);
      expect(await again.append(text('on'))).toBe(30);
    });

    it('fences the previous owner once a new one has opened it', async () => {
      const logs = await create();
      const old = await open(logs);
      const accepted = old.append(text('accepted'));
      const fresh = await logs.open('shard-0', { writer: 'b' });
      await accepted;
      await expect(old.append(text('stale'))).rejects.toBeInstanceOf(StaleWriter);
      await fresh.append(text('fresh'));
      expect(await contents(fresh)).toEqual(['0:accepted', '1:fresh']);
    });

    it('rejects appends after close, and can be closed twice', async () => {
      const log = await open(await create());
      const last = log.append(text('last'));
      await Promise.all([log.close(), log.close()]);
      expect(await last).toBe(0);
      await expect(log.append(text('late'))).rejects.toBeInstanceOf(LogClosed);
    });

    it('isolates logs with different names and lists them', async () => {
      const logs = await create();
      const a = await logs.open('shard-1', { writer: 'a' });
      const b = await logs.open('metadata', { writer: 'a' });
      await a.append(text('of a'));
      await b.append(text('of b'));
      expect(await contents(a)).toEqual(['0:of a']);
      expect(await contents(b)).toEqual(['0:of b']);
      expect(await logs.list()).toEqual(['metadata', 'shard-1']);
    });
  });
}

function open(logs: Logs): Promise<Log> {
  return logs.open('shard-0', { writer: 'a' });
}

async function collect(log: Log, from: number): Promise<Uint8Array[]> {
  const found: Uint8Array[] = [];
  for await (const entry of log.read(from as LogIndex)) {
    expect(entry.index).toBe(from + found.length);
    found.push(entry.payload);
  }
  return found;
}

async function contents(log: Log, from = 0): Promise<string[]> {
  const found = await collect(log, from);
  return found.map((payload, at) => `${from + at}:${Buffer.from(payload).toString()}`);
}

function text(value: string): Uint8Array {
  return new TextEncoder().encode(value);
}
