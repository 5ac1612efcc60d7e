/**
 * Tests the rules of jetstream-lane.ts: owners overtake each other on lanes that lose, delay and
 * reorder messages. Every reader must find each acknowledged entry exactly once, in order.
 *
 * Each run has a seed of its own. TESSERA_SIM_RUNS is their number.
 */
import { describe, expect, it } from 'vitest';
import { testSetting } from '../../../test/harness/environment.ts';
import { FaultyLane, VirtualTime } from '../../../test/support/faults/jetstream-faults.ts';
import { seededRandom } from '../../../test/support/seeded-random.ts';
import { testSeed } from '../../../test/support/test-seed.ts';
import type { LogIndex } from '../../base/brand.ts';
import type { Random } from '../../host/random.ts';
import { JetStreamFollower } from './jetstream-follower.ts';
import { JetStreamLog } from './jetstream-log.ts';
import { EntryReader } from './jetstream-reader.ts';
import { firstPosition, takeOver } from './jetstream-takeover.ts';
import { LogDiverged, LogTrimmed, StaleWriter } from './log.ts';

const RUNS = Number(testSetting('TESSERA_SIM_RUNS') ?? 20);
/** Longer than a lost message can be delayed. */
const LATE_MS = 6000;
const LIMIT_MS = 300_000;
/** Text of the last entry. */
const END = 'the end';

describe('a log in two lanes', () => {
  it.each(Array.from({ length: RUNS }, (_, run) => RUNS * testSeed + run))(
    'keeps what it acknowledged, whatever the lanes do (%i)',
    async (seed) => {
      const world = new World(seededRandom(seed));
      await world.time.until(world.run(), LIMIT_MS);
    },
  );
});

it('is read on over batches without entries that have been removed', async () => {
  const time = new VirtualTime();
  const lanes = ['left', 'right'].map((name) => new FaultyLane(name, time, seededRandom(1)));
  const read = async () => {
    const log = await openLog(lanes, time);
    const reader = new EntryReader(lanes, 0 as LogIndex);
    const found: string[] = [];
    const readUpTo = async (count: number) => {
      while (found.length < count) {
        const entries = await reader.take();
        if (entries === undefined) await time.sleep(20);
        found.push(...(entries ?? []).map(({ payload }) => textOf(payload)));
      }
    };
    await log.append(Buffer.from('one'));
    await readUpTo(1);
    for (let turn = 0; turn < 10; turn++) {
      await time.sleep(1000);
      await log.confirm(0);
    }
    await log.trim(log.durable);
    await log.append(Buffer.from('two'));
    await readUpTo(2);
    await log.close();
    return found;
  };
  expect(await time.until(read(), LIMIT_MS)).toEqual(['one', 'two']);
});

it('is not taken from its owner by who does not want it any more', async () => {
  const time = new VirtualTime();
  const lanes = ['left', 'right'].map((name) => new FaultyLane(name, time, seededRandom(1)));
  const live = async () => {
    const log = await openLog(lanes, time);
    const taking = takeOver(lanes, { timers: time, isWanted: () => false });
    await expect(taking).rejects.toBeInstanceOf(StaleWriter);
    await log.append(Buffer.from('still ours'));
    await log.close();
  };
  await time.until(live(), LIMIT_MS);
});

it('gets an owner again when its first lane was lost, and counts no entry twice', async () => {
  const time = new VirtualTime();
  const lanes = ['left', 'right'].map((name) => new FaultyLane(name, time, seededRandom(1)));
  const [left, right] = lanes as [FaultyLane, FaultyLane];
  const live = async () => {
    for (let owner = 0; owner < 3; owner++) {
      const log = await openLog(lanes, time);
      for (let entry = 0; entry < 5; entry++) await log.append(Buffer.from('before'));
      await log.close();
    }
    left.lose(await firstPosition([right], time));
    const log = await openLog(lanes, time);
    expect(log.first).toBeGreaterThan(15);
    expect(await log.append(Buffer.from('after'))).toBe(log.first);
    await log.close();
    const again = await openLog(lanes, time);
    const follower = new JetStreamFollower(lanes, time);
    const reading = follower.entries(0 as LogIndex).next();
    await expect(reading).rejects.toBeInstanceOf(LogTrimmed);
    for await (const { payload } of follower.entries(again.first)) {
      await follower.close();
      await again.close();
      return textOf(payload);
    }
    throw new Error('the follower ended');
  };
  expect(await time.until(live(), LIMIT_MS)).toBe('after');
});

it.each([
  ['soon', 'expected', [0, 1000]],
  ['after a while', 'not expected', [5000, 15_000]],
] as const)('looks %s elsewhere for entries that are %s, when its server lags', async (...way) => {
  const [, how, [atLeastMs, atMostMs]] = way;
  const time = new VirtualTime();
  const lanes = ['left', 'right'].map((name) => new FaultyLane(name, time, seededRandom(1)));
  /** A server that has no messages yet, and announces none. */
  const lagging = ({ name, leader, ...lane }: FaultyLane) => ({
    ...lane,
    name,
    leader,
    next: async () => undefined,
    newest: async () => undefined,
    onStored: () => () => {},
  });
  const read = async () => {
    const log = await openLog(lanes, time);
    await log.append(Buffer.from('one'));
    const follower = new JetStreamFollower(lanes.map(lagging) as unknown as FaultyLane[], time);
    if (how === 'expected') follower.expect(log.durable);
    const startMs = time.nowMs();
    for await (const { payload } of follower.entries(0 as LogIndex)) {
      await follower.close();
      await log.close();
      return { text: textOf(payload), ms: time.nowMs() - startMs };
    }
    throw new Error('the follower ended');
  };
  const found = await time.until(read(), LIMIT_MS);
  expect(found.text).toBe('one');
  expect(found.ms).toBeGreaterThan(atLeastMs);
  expect(found.ms).toBeLessThan(atMostMs);
});

class World {
  readonly time = new VirtualTime();
  readonly #random: Random;
  readonly #lanes: FaultyLane[];
  readonly #acknowledged = new Map<LogIndex, string>();
  #trimmed = 0;

  constructor(random: Random) {
    this.#random = random;
    this.#lanes = ['left', 'right'].map((name) => new FaultyLane(name, this.time, random));
  }

  async run(): Promise<void> {
    const readers = [this.#follow(), this.#follow()];
    const owners: Promise<void>[] = [];
    for (let owner = 0; owner < 5; owner++) {
      for (const lane of this.#lanes) lane.faults = [0, 5, 30, 95][this.#random.integer(4)]!;
      owners.push(this.#own(`owner ${owner}`));
      await this.time.sleep(this.#random.integer(3000));
    }
    for (const lane of this.#lanes) lane.faults = 0;
    await Promise.all(owners);
    // Lost messages may appear later, including fences.
    await this.time.sleep(LATE_MS);

    const log = await this.#open();
    await log.append(Buffer.from(END));
    const found = await this.#read(log);
    expect(log.first + found.size).toBe(log.next);
    for (const known of [this.#acknowledged, ...(await Promise.all(readers))]) {
      for (const [index, text] of known) {
        if (index >= log.first) expect([index, found.get(index)]).toEqual([index, text]);
      }
    }
    expect(log.first).toBeGreaterThanOrEqual(this.#trimmed);
    await log.close();
  }

  async #own(owner: string): Promise<void> {
    const log = await this.#open();
    const appends: Promise<void>[] = [];
    for (let count = 0; count < 60; count++) {
      const text = `${owner}, entry ${count}`;
      appends.push(
        log.append(bytesOf(text, this.#random)).then(
          (index) => {
            expect(this.#acknowledged.has(index)).toBe(false);
            this.#acknowledged.set(index, text);
          },
          (error) => expect(error).toBeInstanceOf(StaleWriter),
        ),
      );
      if (this.#random.integer(10) === 0) appends.push(this.#confirm(log));
      if (this.#random.integer(4) === 0) await this.time.sleep(this.#random.integer(100));
      if (this.#random.integer(30) === 0) appends.push(this.#trim(log));
    }
    await Promise.all(appends);
    if (this.#random.integer(2) === 0) await log.close();
  }

  /** A confirmed owner must know every entry that was acknowledged before. */
  async #confirm(log: JetStreamLog): Promise<void> {
    const last = Math.max(-1, ...this.#acknowledged.keys());
    try {
      await log.confirm(0);
      expect(log.durable).toBeGreaterThan(last);
    } catch (error) {
      expect(error).toBeInstanceOf(StaleWriter);
    }
  }

  async #trim(log: JetStreamLog): Promise<void> {
    const upTo = Math.max(log.first, log.next - this.#random.integer(40)) as LogIndex;
    try {
      await log.trim(upTo);
      this.#trimmed = Math.max(this.#trimmed, upTo);
    } catch (error) {
      expect(error).toBeInstanceOf(StaleWriter);
    }
  }

  /** All entries of the log, as its owner reads them. */
  async #read(log: JetStreamLog): Promise<ReadonlyMap<LogIndex, string>> {
    const found = new Map<LogIndex, string>();
    try {
      for await (const { index, payload } of log.read(log.first)) {
        expect(index).toBe(log.first + found.size);
        found.set(index, textOf(payload));
      }
      return found;
    } catch (error) {
      if (!(error instanceof LogDiverged)) throw error;
      return await this.#read(log);
    }
  }

  /** Follows the log to its end, and returns the entries. */
  async #follow(): Promise<ReadonlyMap<LogIndex, string>> {
    const seen = new Map<LogIndex, string>();
    let from = 0 as LogIndex;
    for (;;) {
      const follower = new JetStreamFollower(this.#lanes, this.time);
      try {
        for await (const { index, payload } of follower.entries(from)) {
          if (index !== from) throw new Error(`entry ${index} comes where ${from} should`);
          from = (from + 1) as LogIndex;
          seen.set(index, textOf(payload));
          if (seen.get(index) === END) return seen;
        }
      } catch (error) {
        if (error instanceof LogDiverged) seen.clear();
        else if (!(error instanceof LogTrimmed)) throw error;
        const { first } = await follower.bounds();
        from = Math.max(seen.size === 0 ? 0 : from, first) as LogIndex;
        await this.time.sleep(20);
      } finally {
        await follower.close();
      }
    }
  }

  async #open(): Promise<JetStreamLog> {
    for (;;) {
      try {
        return await openLog(this.#lanes, this.time);
      } catch {
        await this.time.sleep(100);
      }
    }
  }
}

async function openLog(lanes: readonly FaultyLane[], time: VirtualTime): Promise<JetStreamLog> {
  const takeover = await takeOver(lanes, { timers: time, isWanted: () => true });
  const deps = { clock: time, timers: time, observer: {}, onEnd: () => {} };
  return new JetStreamLog({ name: 'shard-0', lanes, takeover, ...deps });
}

/** A text, followed by padding of any length. */
function bytesOf(text: string, random: Random): Uint8Array {
  return Buffer.from(`${text}.${'x'.repeat(random.integer(20) === 0 ? 300_000 : 10)}`);
}

function textOf(payload: Uint8Array): string {
  return Buffer.from(payload).toString().split('.')[0]!;
}
