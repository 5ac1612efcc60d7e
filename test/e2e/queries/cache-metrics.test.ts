import { expect, onTestFinished, test } from 'vitest';
import { point, retention, startClockedServer } from '../../support/servers/clocked-server.ts';

test('the caches of all threads report their hits, misses and evictions', async () => {
  const clocked = await startClockedServer({ tileRows: 500, args: ['--object-cache-limit', '1K'] });
  onTestFinished(() => clocked.server.dispose());
  const count = (cache: string, event: string) =>
    clocked.metric(`tessera_memory_cache_${event}_total{cache="${cache}_cache"}`);
  await clocked.createTable('cars', retention(1, 30));
  const now = await clocked.now();
  await clocked.write(
    'cars',
    Array.from({ length: 600 }, (_, at) => point('car', now - at, at)).flat(),
  );
  await clocked.advance('3h');
  const before = await count('summary', 'evictions');
  for (let run = 0; run < 3; run++)
    await clocked.rows('SELECT stddev(measure_value::bigint) FROM labs.cars');

  expect(await count('plan', 'hits')).toBeGreaterThanOrEqual(2);
  expect(await count('object', 'hits')).toBe(0);
  expect(await count('object', 'misses')).toBeGreaterThanOrEqual(3);
  // Only query workers read the footers of objects, and none fits in their caches.
  expect(await count('summary', 'evictions')).toBeGreaterThanOrEqual(before + 3);
});
