import { setTimeout } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { withResponseTimeout } from './response-timeout.ts';

test('an answer that comes in time is given, and a late one replaced by a refusal', async () => {
  expect(await withResponseTimeout(setTimeout(1, 'done'), 10_000)).toBe('done');
  const failing = setTimeout(20).then(() => Promise.reject(new Error('nobody hears of this')));
  await expect(withResponseTimeout(failing, 1)).rejects.toMatchObject({
    name: 'ServiceUnavailableException',
  });
  await setTimeout(40);
});
