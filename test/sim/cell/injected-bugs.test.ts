/**
 * The simulation notices plausible mistakes (injected-bugs.ts), each within a few short lives with
 * the faults that show it. Mostly it is the first life.
 */
import { expect, test } from 'vitest';
import { liveInCell } from './cell-life.ts';
import type { BugName } from './injected-bugs.ts';

interface TellingLives {
  /** The first seed, if that of others shows nothing. */
  readonly seed?: number;
  readonly steps: number;
  /** The kinds of faults that show the mistake. */
  readonly faults?: readonly string[];
}

const LIVES_MAX = 8;
const [PAUSE, KILL] = ['a member pauses', 'a member is killed'];
const [HOURS, CUT] = ['hours pass', 'a connection is cut'];
const ELECTION = 'streams change their leaders';

const LIVES: Readonly<Record<BugName, TellingLives>> = {
  'early-ack': {
    ...{ seed: 3, steps: 40 },
    faults: [KILL, ELECTION],
  },
  'unconfirmed-owner': { steps: 50, faults: [CUT, PAUSE] },
  'wal-overtrimmed': { steps: 40, faults: [KILL, HOURS] },
  'unfenced-wal': { steps: 50, faults: [PAUSE] },
  'no-read-barrier': { steps: 30, faults: [PAUSE] },
  'metadata-overtrimmed': { steps: 50, faults: [KILL, HOURS] },
  'metadata-conflict-ignored': { steps: 30, faults: [HOURS] },
  'seal-drops-objects': { seed: 2, steps: 40, faults: [HOURS] },
  'expiry-by-wrong-clock': { steps: 10 },
  'replica-skips-entry': { steps: 40, faults: [PAUSE, CUT] },
  'duplicate-scheduler': { steps: 15, faults: [HOURS] },
  'statement-not-idempotent': { seed: 2, steps: 20 },
  'backup-misses-entry': { steps: 3 },
};

async function isNoticed(bug: BugName): Promise<boolean> {
  const { seed: first = 1, ...telling } = LIVES[bug];
  for (let seed = first; seed < first + LIVES_MAX; seed++) {
    const life = liveInCell({ faults: [], ...telling, seed, bug });
    const ending = await life.catch((error: Error) => error);
    if (ending instanceof Error) return true;
  }
  return false;
}

test.each(Object.keys(LIVES) as BugName[])('notices when %s', { timeout: 600_000 }, async (bug) => {
  expect(await isNoticed(bug)).toBe(true);
});
