/** A WAL entry that a write at the documented limits produces can be read again. */
import { expect, it } from 'vitest';
import { HandLog, SHARD, TABLE, TILE } from '../../../test/support/models/memory-model.ts';
import {
  ATTRIBUTES_PER_TABLE_MAX,
  DIMENSIONS_PER_RECORD_MAX,
  LABELS_PER_TABLE_MAX,
  MEASURE_VALUE_BYTES_MAX,
  MEASURES_PER_RECORD_MAX,
} from '../../base/limits/write.ts';
import { ALL_TIMES } from '../../base/types.ts';
import { ATTRIBUTE_COLUMN_FIRST } from '../../catalog/api.ts';
import { createMemoryStore, TileReader, WriteBatch } from '../api.ts';

async function storeOn(log: HandLog) {
  const store = createMemoryStore({ memoryLimitBytes: 2 ** 30 });
  store.openGeneration(TILE, TABLE, SHARD);
  await store.own(SHARD, log);
  return store;
}

it('replays a row with the most dimensions and measures, and the highest ids of both', async () => {
  const log = new HandLog();
  const store = await storeOn(log);
  const lastDimension = LABELS_PER_TABLE_MAX - 1;
  // A record and the common attributes can each have the most dimensions.
  const dimensions = Array.from({ length: 2 * DIMENSIONS_PER_RECORD_MAX }, (_, at) => {
    return { id: lastDimension - at, name: `label_${at}`, value: `value ${at}` };
  });
  const batch = new WriteBatch();
  const definition = { dimensions, measureName: 'm', partitionKey: 'm' };
  const row = batch.addRow(store.resolveSeries(TILE, definition), 0);
  batch.time.i64[row] = 1n;
  batch.version.i64[row] = 1n;
  const lastColumn = ATTRIBUTE_COLUMN_FIRST + ATTRIBUTES_PER_TABLE_MAX - 1;
  for (let at = 0; at < MEASURES_PER_RECORD_MAX; at++) {
    batch.addText(lastColumn - at, `${at}`.padEnd(MEASURE_VALUE_BYTES_MAX, 'x'));
  }
  const written = store.write(TILE, batch, () => 'varchar');
  await log.settleAll();
  await written;

  const copy = new HandLog();
  for (const entry of log.entries) void copy.append(entry);
  await copy.settleAll();
  const recovered = await storeOn(copy);
  const snapshot = recovered.snapshot(TILE, ALL_TIMES);
  const reader = new TileReader(recovered.slabs, snapshot.descriptor);
  expect(snapshot.columns()).toHaveLength(MEASURES_PER_RECORD_MAX);
  expect(reader.dictionary.text(reader.dimensionCode(0, lastDimension))).toBe('value 0');
});
