import { expect, onTestFinished, test } from 'vitest';
import { Database } from '../../../test/differential/database.ts';

test('the tiles of a table stay resident while it has staged changes', async () => {
  const database = await Database.open();
  onTestFinished(() => database.close());
  const { catalog, clock } = database.world;
  for (const agoMs of [3000, 2000, 1000]) {
    const Dimensions = [{ Name: 'host', Value: 'a' }];
    const Time = `${clock.nowMs() - agoMs}`;
    await database.world.write([{ Dimensions, MeasureName: 'm', MeasureValue: '1', Time }]);
    await database.seal('sensors', { cut: true });
  }
  const entry = { id: 'x', table: database.world.table().id, member: 'a', atMs: 0 };
  await catalog.commit(() => ({ kind: 'changes-staged', ...entry, tiles: [] }));
  expect(await database.offload('sensors')).toBe(0);
  await catalog.commit(() => ({ kind: 'transaction-ended', id: 'x', atMs: 0 }));
  expect(await database.offload('sensors')).toBe(1);
});
