import { expect, onTestFinished, test } from 'vitest';
import { point, retention, startLife } from '../support/life.ts';

test('the caches of all threads report their hits, misses and evictions', async () => {
  const life = await startLife({ tileRows: 500, args: ['--object-cache-limit', '1K'] });
  onTestFinished(() => life.server.dispose());
  const count = (cache: string, event: string) =>
    life.metric(`tessera_memory_cache_${event}_total{cache="${cache}_cache"}`);
  await life.createTable('cars', retention(1, 30));
  const now = await life.now();
  await life.write(
    'cars',
    Array.from({ length: 600 }, (_, at) => point('car', now - at, at)).flat(),
  );
  await life.advance('3h');
  const before = await count('summary', 'evictions');
  for (let run = 0; run < 3; run++)
    await life.rows('SELECT stddev(measure_value::bigint) FROM life.cars');

  expect(await count('plan', 'hits')).toBeGreaterThanOrEqual(2);
  expect(await count('object', 'hits')).toBe(0);
  expect(await count('object', 'misses')).toBeGreaterThanOrEqual(3);
  // Only query workers read the footers of objects, and none fits in their caches.
  expect(await count('summary', 'evictions')).toBeGreaterThanOrEqual(before + 3);
});
