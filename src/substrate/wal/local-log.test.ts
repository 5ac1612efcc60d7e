/** Tests damage, failures and power failures of local logs on a simulated disk. */
import { describe, expect, it } from 'vitest';
import { FaultyDisk, type Loss } from '../../../test/support/faults/faulty-disk.ts';
import { seededRandom } from '../../../test/support/seeded-random.ts';
import type { LogIndex } from '../../base/brand.ts';
import { systemClock } from '../../host/clock.ts';
import { nextTurn } from '../../host/timers.ts';
import {
  LocalLogs,
  type Log,
  LogCorruption,
  LogFailed,
  type LogFlush,
  type LogRecovery,
  StaleWriter,
} from './api.ts';
import {
  encodeEntry,
  encodeSegmentHeader,
  entryBytes,
  SEGMENT_HEADER_BYTES,
} from './log-format.ts';

const FOLDER = '/data/shard-0';
const FIRST_SEGMENT = `${FOLDER}/00000000000000000000.log`;

describe('local log recovery', () => {
  it('cuts a torn tail, reports it and goes on after it', async () => {
    const { disk, reopen } = await fixture();
    await writeAll(await reopen(), ['a', 'b', 'c']);
    const torn = await disk.open(FIRST_SEGMENT, 'update');
    const end = await torn.size();
    await torn.truncate(end - 3);

    const recoveries: LogRecovery[] = [];
    const log = await reopen({ recovered: (recovery) => recoveries.push(recovery) });
    expect(recoveries[0]?.tornTail).toEqual({ file: FIRST_SEGMENT, offset: end - 40, bytes: 37 });
    expect(await contents(log)).toEqual(['a', 'b']);
    expect(await log.append(text('d'))).toBe(2);
    expect(await contents(await reopen())).toEqual(['a', 'b', 'd']);
  });

  it('refuses a damaged entry with later groups after it, naming file, offset and index', async () => {
    const { disk, reopen } = await fixture();
    await appendAll(await reopen(), ['a', 'b', 'c']);
    const offset = SEGMENT_HEADER_BYTES + entryBytes(1);
    disk.flipBits(FIRST_SEGMENT, offset + 32, 1);
    const error = await reopen().catch((reason: unknown) => reason);
    expect(error).toBeInstanceOf(LogCorruption);
    expect(error).toMatchObject({ file: FIRST_SEGMENT, offset, index: 1 });
  });

  it('refuses a damaged length with later groups after it', async () => {
    const { disk, reopen } = await fixture();
    await appendAll(await reopen(), ['a', 'b', 'c']);
    disk.flipBits(FIRST_SEGMENT, SEGMENT_HEADER_BYTES + 5, 0x40);
    await expect(reopen()).rejects.toMatchObject({ name: 'LogCorruption', index: 0 });
  });

  it('takes a hole inside the last group for what it is, a torn write', async () => {
    const { disk, reopen } = await fixture();
    const log = await reopen();
    await log.append(text('a'));
    await Promise.all(['b', 'c', 'd'].map((entry) => log.append(text(entry))));
    disk.flipBits(FIRST_SEGMENT, SEGMENT_HEADER_BYTES + 2 * entryBytes(1) + 32, 1);
    expect(await contents(await reopen())).toEqual(['a', 'b']);
  });

  it('refuses any damage in a segment that another one follows', async () => {
    const { disk, reopen } = await fixture();
    await appendAll(await reopen(), ['a', 'b']);
    await appendAll(await reopen(), ['c']);
    const last = SEGMENT_HEADER_BYTES + entryBytes(1) + 32;
    disk.flipBits(FIRST_SEGMENT, last, 1);
    await expect(reopen()).rejects.toMatchObject({ name: 'LogCorruption', index: 1 });
  });

  it('refuses a damaged last group, when its end was recorded', async () => {
    const { disk, reopen } = await fixture();
    await appendAll(await reopen(), ['a', 'b']);
    disk.flipBits(FIRST_SEGMENT, SEGMENT_HEADER_BYTES + entryBytes(1) + 32, 1);
    await expect(reopen()).rejects.toMatchObject({ name: 'LogCorruption', index: 1 });
    await expect(reopen()).rejects.toMatchObject({ name: 'LogCorruption', index: 1 });
  });

  it('refuses a log that lacks its first or last segments, or all, also after a kill', async () => {
    for (const end of [appendAll, writeAll]) {
      for (const [from, until] of [
        [0, 1],
        [0, 2],
        [2, 3],
        [1, 3],
        [0, 3],
      ] as const) {
        const { disk, reopen } = await fixture();
        for (const entry of ['a', 'b', 'c']) await end(await reopen(), [entry]);
        const names = (await disk.list(FOLDER)).map(({ name }) => name);
        for (const name of names.slice(from, until)) await disk.remove(`${FOLDER}/${name}`);
        await expect(reopen(), `${from} to ${until}`).rejects.toMatchObject({
          name: 'LogIncomplete',
        });
      }
    }
  });

  it('does not miss trimmed entries', async () => {
    const { disk, reopen } = await fixture();
    await appendAll(await reopen(), ['a']);
    const log = await reopen();
    await log.append(text('b'));
    await log.trim(log.next);
    expect((await disk.list(FOLDER)).length).toBe(1);
    expect(await contents(await reopen())).toEqual(['b']);
  });

  it('does not miss them if a truncation overlaps one that goes further', async () => {
    const { reopen } = await fixture();
    for (const entry of ['a', 'b']) await appendAll(await reopen(), [entry]);
    const log = await reopen();
    await log.append(text('c'));
    await Promise.all([log.trim(2 as LogIndex), log.trim(1 as LogIndex)]);
    expect(await contents(await reopen())).toEqual(['c']);
  });

  it('finds no gap after a segment could not be removed at first', async () => {
    const { disk, reopen } = await fixture();
    for (const entry of ['a', 'b']) await appendAll(await reopen(), [entry]);
    const log = await reopen();
    await log.append(text('c'));
    disk.failNth('remove', 2); // The first one is that of the extent's temporary file.
    await expect(log.trim(2 as LogIndex)).rejects.toThrow('EIO');
    await log.trim(2 as LogIndex);
    expect(await contents(await reopen())).toEqual(['c']);
  });

  it('refuses a damaged segment header', async () => {
    const { disk, reopen } = await fixture();
    await appendAll(await reopen(), ['a']);
    disk.flipBits(FIRST_SEGMENT, 9, 1);
    await expect(reopen()).rejects.toMatchObject({ name: 'LogCorruption', offset: 0 });
  });

  it('refuses a log that lacks a segment', async () => {
    const { disk, reopen } = await fixture();
    for (const entry of ['a', 'b', 'c']) await appendAll(await reopen(), [entry]);
    await disk.remove(`${FOLDER}/00000000000000000001.log`);
    await expect(reopen()).rejects.toMatchObject({ name: 'LogCorruption', index: 1 });
  });

  it('does not read what a stale writer left behind its successor', async () => {
    const { disk, reopen } = await fixture();
    await appendAll(await reopen(), ['a']);
    await appendAll(await reopen(), ['b']);
    const file = await disk.open(FIRST_SEGMENT, 'update');
    await file.write([text('late bytes of a frozen writer')], await file.size());
    expect(await contents(await reopen())).toEqual(['a', 'b']);
  });

  it('syncs what a killed process had only written', async () => {
    const { disk, reopen } = await fixture();
    await (await reopen()).close();
    const header = { first: 0, epoch: 7, salt: 5 };
    const bytes = new Uint8Array(entryBytes(1));
    const target = { bytes, view: new DataView(bytes.buffer) };
    encodeEntry(target, 0, { index: 0, groupFirst: 0, epoch: 7, salt: 5 }, text('k'));
    const file = await disk.open(FIRST_SEGMENT, 'update');
    await file.write([encodeSegmentHeader(header), bytes], 0);
    await (await reopen()).append(text('l'));
    disk.powerCut('everything', seededRandom(1));
    expect(await contents(await reopen())).toEqual(['k', 'l']);
  });

  it('writes again what a failed sync had left in the page cache alone', async () => {
    const { disk, reopen } = await fixture();
    const log = await reopen();
    await log.append(text('a'));
    disk.failNth('datasync', 1);
    const refused = ['b', 'c'].map((entry) => log.append(text(entry)));
    expect((await Promise.allSettled(refused)).map(({ status }) => status)).toEqual(
      refused.map(() => 'rejected'),
    );
    const found = await contents(await reopen());
    expect(found).toEqual(['a', 'b', 'c']);
    disk.powerCut('everything', seededRandom(1));
    expect(await contents(await reopen())).toEqual(found);
  });

  it('removes a segment that a crash left without its name', async () => {
    const { disk, reopen } = await fixture();
    await appendAll(await reopen(), ['a']);
    await disk.open(`${FOLDER}/00000000000000000001.log.new`, 'create');
    expect(await contents(await reopen())).toEqual(['a']);
  });
});

describe('local log failures', () => {
  it.each(['write', 'datasync'] as const)('stops for good when a %s fails', async (operation) => {
    const { disk, reopen } = await fixture();
    const failures: string[] = [];
    const log = await reopen({ failed: (_name, cause) => failures.push(cause.message) });
    await log.append(text('a'));
    disk.failNth(operation, 1);
    const first = log.append(text('b'));
    const second = log.append(text('c'));
    await expect(first).rejects.toBeInstanceOf(LogFailed);
    await expect(second).rejects.toBeInstanceOf(LogFailed);
    await expect(log.append(text('d'))).rejects.toBeInstanceOf(LogFailed);
    expect(failures).toEqual([`EIO: ${operation}`]);
    expect(await contents(log)).toEqual(['a']);
  });

  it('recovers from a write that stopped half way', async () => {
    const { disk, reopen } = await fixture();
    const log = await reopen();
    await log.append(text('a'));
    disk.failNth('write', 1, { keepBytes: 20 });
    await expect(log.append(text('b'))).rejects.toBeInstanceOf(LogFailed);
    expect(await contents(await reopen())).toEqual(['a']);
  });

  it('does not acknowledge when the lease was lost during the sync', async () => {
    let answers = 3; // One before and one after the first write, and one before the second.
    const { reopen } = await fixture({ stillHeld: () => answers-- > 0 });
    const log = await reopen();
    await log.append(text('a'));
    await expect(log.append(text('b'))).rejects.toBeInstanceOf(StaleWriter);
    await expect(log.append(text('c'))).rejects.toBeInstanceOf(StaleWriter);
  });

  it('never overwrites the segment of an owner that overtook it', async () => {
    const { reopen } = await fixture();
    const frozen = await reopen();
    await frozen.append(new Uint8Array(3000)); // The next append needs a new segment.
    const owner = await reopen();
    await owner.append(text('of the owner'));
    await expect(frozen.append(text('late'))).rejects.toBeInstanceOf(LogFailed);
    await owner.append(text('and more'));
    expect((await contents(await reopen())).slice(1)).toEqual(['of the owner', 'and more']);
  });

  it('can be opened again after an opening failed', async () => {
    const { disk, reopen } = await fixture();
    await appendAll(await reopen(), ['a']);
    disk.failNth('open', 1);
    await expect(reopen()).rejects.toThrow('EIO');
    expect(await contents(await reopen())).toEqual(['a']);
  });
});

describe('dividing a local log', () => {
  // The entry is first queued, then being written, and then durable.
  it.each([0, 1, 2, 3])('works %i turns after the first append to a segment', async (turns) => {
    const { reopen } = await fixture();
    const log = await reopen();
    const appended = log.append(text('a'));
    for (let turn = 0; turn < turns; turn++) await nextTurn();
    await Promise.all([log.divide?.(), appended]);
    await log.trim(log.next);
    expect(await contents(await reopen())).toEqual([]);
  });

  it('separates the entries before the call from those after it', async () => {
    const { reopen } = await fixture();
    const log = await reopen();
    await log.append(text('a'));
    const [, first, , second, third] = await Promise.all([
      log.append(text('b')),
      log.divide!(),
      log.append(text('c')),
      log.divide!(),
      log.divide!(),
      log.append(text('d')),
    ]);
    expect([first, second, third]).toEqual([2, 3, 3]);
    await log.trim(first);
    expect(await contents(log)).toEqual(['c', 'd']);
    await log.trim(second);
    expect(await contents(await reopen())).toEqual(['d']);
  });

  it('does not wait for a pause in the appends', async () => {
    const { reopen } = await fixture();
    const log = await reopen();
    let isDivided = false;
    void log.append(text('a'));
    void log.divide?.().then(() => (isDivided = true));
    for (let turn = 0; turn < 10_000 && !isDivided; turn++) {
      void log.append(text('b'));
      await nextTurn();
    }
    expect(isDivided).toBe(true);
    await log.close();
  });

  it('stops the log for good if it fails', async () => {
    const { disk, reopen } = await fixture();
    const failures: string[] = [];
    const log = await reopen({ failed: (_name, cause) => failures.push(cause.message) });
    await log.append(text('a'));
    disk.failNth('link', 1);
    await expect(log.divide?.()).rejects.toBeInstanceOf(LogFailed);
    await expect(log.append(text('b'))).rejects.toBeInstanceOf(LogFailed);
    expect(failures).toEqual(['EIO: link']);
    expect(await contents(await reopen())).toEqual(['a']);
  });
});

describe('local log group commit', () => {
  it('syncs once for all appends of a turn, and once for those that came meanwhile', async () => {
    const flushes: LogFlush[] = [];
    const { disk, reopen } = await fixture();
    const log = await reopen({ flushed: (flush) => flushes.push(flush) });
    const before = disk.calls.get('datasync') ?? 0;
    const first = ['a', 'b', 'c'].map((entry) => log.append(text(entry)));
    void first[0]?.then(() => Promise.all(['d', 'e'].map((entry) => log.append(text(entry)))));
    await Promise.all(first);
    while (log.durable < 5) await nextTurn();
    expect((disk.calls.get('datasync') ?? 0) - before).toBe(2);
    expect(flushes.map((flush) => flush.entries)).toEqual([3, 2]);
  });
});

describe('local log, gathering a group', () => {
  it('goes on as long as every turn of the event loop brings an append, within its time', async () => {
    const groups: number[] = [];
    const { reopen } = await fixture();
    const log = await reopen({ flushed: (flush) => groups.push(flush.entries) });
    for (let turn = 0; turn < 4; turn++) {
      void log.append(text('a'));
      await nextTurn();
    }
    await log.append(text('last'));
    expect(groups.reduce((sum, entries) => sum + entries, 0)).toBe(5);
    expect(groups.length).toBeLessThan(5);
  });
});

describe('local log under power cuts', () => {
  const losses: readonly Loss[] = ['everything', 'nothing', 'after-a-point', 'torn'];
  const seeds = Array.from({ length: 60 }, (_, seed) => seed);

  it.each(losses)('keeps every acknowledged entry when it loses %s', async (loss) => {
    for (const seed of seeds) await cutRepeatedly(loss, seed);
  });
});

/**
 * Writes, divides and truncates all at once, cuts the power at a random moment, and recovers,
 * several times over.
 */
async function cutRepeatedly(loss: Loss, seed: number): Promise<void> {
  const random = seededRandom(seed);
  const { disk, reopen } = await fixture();
  /** The entries by their index, including those that have been truncated. */
  const acknowledged: string[] = [];
  let neededFrom = 0;
  let count = 0;
  // The power cut fails what is in progress, which is then not acknowledged.
  const ignore = () => {};
  for (let round = 0; round < 4; round++) {
    const failures: string[] = [];
    const log = await reopen({ failed: (_name, cause) => failures.push(cause.message) });
    const found = await contents(log);
    expect(log.first, `seed ${seed}`).toBeLessThanOrEqual(neededFrom);
    const expected = acknowledged.slice(log.first);
    expect(found.slice(0, expected.length), `seed ${seed}`).toEqual(expected);
    for (const [at, entry] of found.entries()) acknowledged[log.first + at] = entry;

    const turns = random.integer(24);
    for (let turn = 0; turn < turns; turn++) {
      for (let i = random.integer(4); i > 0; i--) {
        const entry = `${count++}`.padEnd(1 + random.integer(900), '.');
        log.append(text(entry)).then((at) => (acknowledged[at] = entry), ignore);
      }
      if (random.integer(3) === 0) log.divide?.().catch(ignore);
      for (let i = random.integer(3); i > 0; i--) {
        const upTo = random.integer(log.durable + 1);
        neededFrom = Math.max(neededFrom, upTo);
        log.trim(upTo as LogIndex).catch(ignore);
      }
      if (random.integer(3) > 0) await nextTurn();
    }
    expect(failures, `seed ${seed}`).toEqual([]);
    disk.powerCut(loss, random);
    await log.close().catch(ignore);
  }
}

async function fixture(lease = { stillHeld: () => true }) {
  const disk = new FaultyDisk();
  await disk.makeDirectory('/data');
  await disk.makeDirectory('/extents');
  const random = seededRandom(3);
  type Observer = NonNullable<ConstructorParameters<typeof LocalLogs>[0]['observer']>;
  /** Opens the log as a new process would, which knows nothing of the earlier owner. */
  const reopen = (observer: Observer = {}): Promise<Log> => {
    const directories = { directory: '/data', extents: '/extents' };
    const options = { ...directories, disk, clock: systemClock, random, lease, observer };
    return new LocalLogs({ ...options, segmentBytes: 2048 }).open('shard-0', { writer: 'test' });
  };
  return { disk, reopen };
}

/** Writes each entry in its own group. The log is not closed, as when its process is killed. */
async function writeAll(log: Log, entries: readonly string[]): Promise<void> {
  for (const entry of entries) await log.append(text(entry));
}

/** Writes each entry in its own group, and closes the log. */
async function appendAll(log: Log, entries: readonly string[]): Promise<void> {
  await writeAll(log, entries);
  await log.close();
}

async function contents(log: Log): Promise<string[]> {
  const found: string[] = [];
  for await (const entry of log.read(log.first as LogIndex)) {
    found.push(Buffer.from(entry.payload).toString());
  }
  return found;
}

function text(value: string): Uint8Array {
  return new TextEncoder().encode(value);
}
