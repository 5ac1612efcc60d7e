import { expect, test } from 'vitest';
import { CAMPAIGNS } from '../../scripts/tests/campaigns.mjs';

// The time left for a campaign is negative if the earlier ones have overrun the whole soak.
test.each([-3, -0.2, 0])('every job has a positive duration when %d seconds are left', (left) => {
  const durations = CAMPAIGNS.flatMap(({ jobs }) => jobs(left))
    .flatMap(({ settings }) => Object.entries(settings))
    .filter(([name]) => name.endsWith('_SECONDS'));
  expect(durations).not.toEqual([]);
  expect(durations.filter(([, seconds]) => !(Number(seconds) > 0))).toEqual([]);
});
