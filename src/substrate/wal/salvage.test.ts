/**
 * Tests accepted losses: the remaining entries keep their indexes, and the log can be opened again.
 */
import { describe, expect, it } from 'vitest';
import { FaultyDisk } from '../../../test/support/faults/faulty-disk.ts';
import { seededRandom } from '../../../test/support/seeded-random.ts';
import { systemClock } from '../../host/clock.ts';
import { LocalLogs, type Log, type LogLoss, lossOf } from './api.ts';

const FOLDER = '/data/log/shard-0';
const ENTRIES = 60;

describe('a log whose loss is accepted', () => {
  it.each([
    ['the first segment', [0, 1]],
    ['one in the middle', [2, 3]],
    ['several in the middle', [1, 4]],
    ['the last', [-1, undefined]],
    ['the first and more', [0, 3]],
    ['all', [0, undefined]],
  ] as const)('goes on without %s', async (_, [from, until]) => {
    const world = await writtenLog();
    const { disk } = world;
    const names = (await disk.list(FOLDER)).map(({ name }) => name);
    for (const name of names.slice(from, until)) await disk.remove(`${FOLDER}/${name}`);
    await expect(world.open()).rejects.toThrow(/missing/);
    const gone = names.slice(from, until).map((name) => Number(name.slice(0, 20)));
    const end = until === undefined ? ENTRIES : Number(names.at(until)!.slice(0, 20));
    await expectRest(world, (index) => index < gone[0]! || index >= end);
  });

  it('loses one entry to one damaged byte', async () => {
    const world = await writtenLog();
    world.disk.flipBits(`${FOLDER}/00000000000000000000.log`, 64 + 40, 1);
    await expect(world.open()).rejects.toThrow('damaged');
    await expectRest(world, (index) => index !== 0);
  });

  it('reads a segment without its header, when that of a neighbour tells enough', async () => {
    const world = await writtenLog();
    const [, second] = await world.disk.list(FOLDER);
    world.disk.flipBits(`${FOLDER}/${second!.name}`, 20, 1);
    await expect(world.open()).rejects.toThrow('header');
    await expectRest(world, () => true, 0);
  });

  it('loses nothing that is whole to any number of damaged bytes', async () => {
    for (let seed = 0; seed < 30; seed++) {
      const random = seededRandom(seed);
      const world = await writtenLog();
      const names = (await world.disk.list(FOLDER)).map(({ name }) => name);
      for (let flips = 1 + random.integer(5); flips > 0; flips--) {
        const path = `${FOLDER}/${names[random.integer(names.length)]}`;
        const file = await world.disk.open(path, 'read');
        world.disk.flipBits(path, random.integer(await file.size()), 1 + random.integer(255));
      }
      const log = await world.open(true);
      const entries = await contents(log);
      const lost = [...entries.values()].filter((value) => value === undefined);
      expect(lost.length, `seed ${seed}`).toBeLessThanOrEqual(5);
      await log.close();
      expect(await contents(await world.open())).toEqual(entries);
    }
  });
});

/** Opens the log with the loss accepted, writes to it, and opens it again in the normal way. */
async function expectRest(
  world: Awaited<ReturnType<typeof writtenLog>>,
  isKept: (index: number) => boolean,
  losses = 1,
): Promise<void> {
  const log = await world.open(true);
  expect(world.losses.length).toBe(losses);
  expect(log.next).toBeGreaterThanOrEqual(ENTRIES);
  const index = await log.append(Buffer.from('new entry'));
  await log.close();
  for (const acceptsLoss of [false, true]) {
    const entries = await contents(await world.open(acceptsLoss));
    for (let at = 0; at < ENTRIES; at++) {
      expect(entries.get(at), `entry ${at}`).toBe(isKept(at) ? textOf(at) : undefined);
    }
    expect(entries.get(index)).toBe('new entry');
  }
  expect(world.losses.length).toBe(losses);
}

/** A log of several segments and two owners. */
async function writtenLog() {
  const disk = new FaultyDisk();
  for (const directory of ['/data/log', '/data/extents']) await disk.makeDirectory(directory);
  const losses: LogLoss[] = [];
  const open = (acceptsLoss = false): Promise<Log> => {
    const logs = new LocalLogs({
      directory: '/data/log',
      extents: '/data/extents',
      disk,
      clock: systemClock,
      random: seededRandom(losses.length),
      lease: { stillHeld: () => true },
      segmentBytes: 1024,
      observer: { lost: (loss) => losses.push(loss) },
      asideFor: () => (acceptsLoss ? `/data/aside/${losses.length}` : undefined),
    });
    return logs.open('shard-0', { writer: 'test' });
  };
  for (const half of [0, 1]) {
    const log = await open();
    for (let at = 0; at < ENTRIES / 2; at++) {
      await log.append(Buffer.from(textOf((half * ENTRIES) / 2 + at)));
    }
    await log.close();
  }
  return { disk, losses, open };
}

const textOf = (index: number): string => `entry ${index}`.padEnd(80, '.');

/** The entries by index; lost ones are undefined. */
async function contents(log: Log): Promise<Map<number, string | undefined>> {
  const found = new Map<number, string | undefined>();
  for await (const { index, payload } of log.read(log.first)) {
    found.set(index, lossOf(payload) === undefined ? Buffer.from(payload).toString() : undefined);
  }
  return found;
}
