/** Alerts that fire and are resolved under faults (alert-watcher.ts). */

import { expect, test } from 'vitest';
import { testSetting } from '../../harness/environment.ts';
import { scaled } from '../../harness/scale.ts';
import { testSeed } from '../../support/test-seed.ts';
import { runCell } from './cell-run.ts';

const steps = Number(testSetting('TESSERA_CELL_STEPS') ?? scaled(60, 20));

test(`every change of an alert is delivered, and none is invented (seed ${testSeed}, ${steps} steps)`, {
  timeout: 600_000,
}, async () => {
  const { alerts } = await runCell({ seed: testSeed, steps, mutates: false, alerts: true });
  expect(alerts).toBeGreaterThan(0);
});
