/**
 * Says how the simulation finds each injected bug, and tests that it does. A bug counts as found
 * only if a run fails with the violation that is expected of it, and if the control run, which has
 * the same seed and faults but not the bug, passes.
 */

import { expect, test } from 'vitest';
import { testSetting } from '../harness/environment.ts';
import { scaled } from '../harness/scale.ts';
import { type CellRunOptions, runCell } from '../sim/cell/cell-run.ts';
import { type BugName, INJECTED_BUGS } from '../sim/cell/injected-bugs.ts';

interface Detection
  extends Pick<CellRunOptions, 'steps' | 'faults' | 'mutates' | 'writesLate' | 'competes'> {
  readonly violation: RegExp;
  /** The first seed to try, which skips seeds that do not trigger the bug. */
  readonly seed?: number;
}

/** Any change of the product changes what a seed does, so several are tried. */
const SEEDS_MAX = 12;
const PAUSE = 'a member pauses';
const KILL = 'a member is killed';
const HOURS = 'hours pass';
const CUT = 'a connection is cut';
const LATE = 'the store responds late';
const LOST_ROWS = /has \d+, not \d+, by SELECT|rows are counted, not|has at most \d+, not/;

const DETECTIONS: Readonly<Record<BugName, Detection>> = {
  'unknown-outcome-abandoned': {
    steps: 40,
    faults: ['NATS is lost after a cut'],
    violation: /beyond its time range|is there twice|not \d+, by SELECT.*WHERE time/,
  },
  'unfenced-garbage-collection': {
    steps: 20,
    faults: [LATE, KILL],
    mutates: true,
    violation: /the metadata names object .* not in the store|Stored rows of .* are missing/,
  },
  'stale-schema-rewrite': {
    steps: 15,
    faults: [LATE],
    mutates: true,
    violation: /has the wrong dimensions/,
  },
  'seal-without-tile-version': {
    steps: 15,
    mutates: true,
    violation: /e\d-\d+\. \d+ is there twice/,
  },
  'uncommitted-rows-visible': { steps: 9, competes: ['log'], violation: /no order explains/ },
  'delete-undone': { steps: 20, competes: ['keyed', 'lookup'], violation: /no order explains/ },
  'retry-appended-again': {
    steps: 20,
    faults: ['responses get lost'],
    competes: ['log', 'samples'],
    violation: /rows were appended to \w+, but/,
  },
  'late-hold': { steps: 24, seed: 3, writesLate: true, violation: /retired before it was held/ },
  'erasure-skips-objects': { steps: 10, mutates: true, violation: /is logged as erased, but/ },
  'statement-not-idempotent': { steps: 6, mutates: true, violation: /rows are changed|wrong rows/ },
  'early-ack': { steps: 30, faults: [KILL, 'streams change their leaders'], violation: LOST_ROWS },
  'unconfirmed-owner': {
    steps: 40,
    faults: ['an owner is replaced unawares'],
    violation: LOST_ROWS,
  },
  'wal-overtrimmed': { steps: 30, faults: [KILL, HOURS], violation: /malformed entry/ },
  'unfenced-wal': { steps: 40, faults: [PAUSE], violation: LOST_ROWS },
  'replica-skips-entry': { steps: 30, faults: [PAUSE, CUT], violation: LOST_ROWS },
  'no-read-barrier': { steps: 20, faults: [PAUSE], violation: LOST_ROWS },
  'metadata-overtrimmed': {
    steps: 20,
    faults: [KILL],
    mutates: true,
    violation: /does not start.*metadata/,
  },
  'metadata-conflict-ignored': { steps: 8, mutates: true, violation: /does not apply/ },
  'seal-drops-objects': {
    steps: 8,
    mutates: true,
    violation: /wrong rows|rows are changed|rows, not/,
  },
  'expiry-by-wrong-clock': { steps: 15, faults: [HOURS], violation: LOST_ROWS },
  'duplicate-scheduler': { steps: 15, faults: [HOURS], violation: /the run of \d+ is traced by/ },
  'backup-misses-entry': { steps: 3, violation: /after a restore: .* not \d+/ },
};

/** With TESSERA_BUGS=2/9, a run tests the second of nine equal parts of the bugs. */
const [part = 1, parts = 1] = testSetting('TESSERA_BUGS')?.split('/').map(Number) ?? [];
const all = Object.keys(DETECTIONS) as BugName[];
/** A run that is scaled down takes the bugs that are found in the fewest steps. */
const names = all
  .toSorted((a, b) => DETECTIONS[a].steps - DETECTIONS[b].steps)
  .slice(0, scaled(all.length, 2));
for (const bug of names.filter((_, at) => at % parts === part - 1)) {
  const { description } = INJECTED_BUGS[bug];
  test(`the simulation notices when ${description}`, { timeout: 600_000 }, () => detect(bug));
}

async function detect(bug: BugName): Promise<void> {
  const { violation, seed: first = 1, ...scenario } = DETECTIONS[bug];
  const outcomes: string[] = [];
  for (let seed = first; seed < first + SEEDS_MAX; seed++) {
    const options = { faults: [], mutates: false, ...scenario, seed };
    const outcome = await outcomeOf({ ...options, bug });
    outcomes.push(outcome.slice(0, 300));
    if (!violation.test(outcome)) continue;
    expect(await outcomeOf(options), 'the control run').toBe(`seed ${seed} passes`);
    return;
  }
  expect.fail(`no run has failed with ${violation}:\n${outcomes.join('\n')}`);
}

function outcomeOf(options: CellRunOptions): Promise<string> {
  return runCell(options).then(
    () => `seed ${options.seed} passes`,
    (error: Error) => error.message,
  );
}
