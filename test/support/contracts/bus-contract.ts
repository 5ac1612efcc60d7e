/** Tests that every implementation of the bus has to pass. */
import { afterEach, describe, expect, it } from 'vitest';
import type { Bus, BusError, Heartbeat } from '../../../src/substrate/bus/api.ts';

export const text = (value: string) => new TextEncoder().encode(value);
/** The timeout for requests that should succeed; a busy machine may be slow. */
const timeoutMs = 10_000;

export function describeBus(name: string, open: () => Promise<Bus>): void {
  const opened: Bus[] = [];
  const openBus = async () => {
    const bus = await open();
    opened.push(bus);
    return bus;
  };
  afterEach(async () => {
    for (const bus of opened.splice(0)) await bus.close();
  });

  describe(`bus ${name}`, () => {
    it('delivers a request to the role and returns the reply', async () => {
      const bus = await openBus();
      bus.serve('memory.shard-1', 'a', async (payload) => Uint8Array.from([...payload, 33]));
      const reply = await bus.request({ role: 'memory.shard-1', payload: text('hi'), timeoutMs });
      expect([...reply]).toEqual([...text('hi!')]);
    });

    it('balances requests across members, and can address one by name', async () => {
      const bus = await openBus();
      for (const member of ['a', 'b']) bus.serve('who', member, async () => text(member));
      const ask = async (member?: string) => {
        const request = { role: 'who', payload: text(''), timeoutMs };
        const reply = await bus.request(member === undefined ? request : { ...request, member });
        return new TextDecoder().decode(reply);
      };
      const answers = await Promise.all(Array.from({ length: 100 }, () => ask()));
      const ofA = answers.filter((answer) => answer === 'a').length;
      expect(ofA).toBeGreaterThan(20);
      expect(ofA).toBeLessThan(80);
      expect([await ask('b'), await ask('b'), await ask('a')]).toEqual(['b', 'b', 'a']);
    });

    it('reports why there is no reply', async () => {
      const bus = await openBus();
      const ask = (role: string, member?: string) =>
        bus
          .request({ role, payload: text(''), timeoutMs: 100, ...(member && { member }) })
          .catch((error: BusError) => [error.name, error.reason, error.message]);
      bus.serve('slow', 'a', () => new Promise(() => {}));
      bus.serve('broken', 'a', async () => {
        throw new Error('no röom\nleft');
      });
      const stop = bus.serve('gone', 'a', async (payload) => payload);
      stop();
      expect(await ask('slow')).toEqual([
        'BusError',
        'timeout',
        'slow did not reply within 100 ms',
      ]);
      expect(await ask('broken')).toEqual([
        'BusError',
        'handler-failed',
        'broken failed: no röom\nleft',
      ]);
      expect(await ask('gone')).toEqual(['BusError', 'no-member', 'no process serves gone']);
      expect(await ask('slow', 'b')).toEqual([
        'BusError',
        'no-member',
        'no process serves slow as b',
      ]);
      await bus.close();
      expect(await ask('slow')).toEqual(['BusError', 'closed', 'the bus is closed']);
    });

    it('delivers heartbeats to watchers of the role until they unsubscribe', async () => {
      const bus = await openBus();
      const seen: Heartbeat[] = [];
      const all: Heartbeat[] = [];
      const stop = bus.watch('memory', (heartbeat) => seen.push(heartbeat));
      bus.watch('memory', (heartbeat) => all.push(heartbeat));
      const beat = { role: 'memory', member: 'a', status: { load: 0.5, zone: 'z 1', up: true } };
      bus.beat({ ...beat, role: 'worker' });
      bus.beat(beat);
      await expect.poll(() => all).toHaveLength(1);
      stop();
      bus.beat(beat);
      await expect.poll(() => all).toEqual([beat, beat]);
      expect(seen).toEqual([beat]);
    });
  });
}
