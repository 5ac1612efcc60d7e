/**
 * Recovers from the damage that an unanswered cut could do before the commit protocol: rows in the
 * WAL that lie above their tile, and a seal in the metadata log that breaks the tile index's rules.
 */
import { expect, onTestFinished, test } from 'vitest';
import { assertDefined } from '../../../src/base/assert.ts';
import type { Nanos } from '../../../src/base/brand.ts';
import type { CatalogState, TileOperation } from '../../../src/catalog/api.ts';
import { tileObjectToJson } from '../../../src/tiles/api.ts';
import { point, startClockedServer } from '../../support/servers/clocked-server.ts';
import { editCatalog } from '../../support/servers/edit-catalog.ts';

const nanos = (ms: number) => (BigInt(ms) * 1_000_000n) as Nanos;

/** Returns a cut through the middle of the only tile's rows, and a seal of all of them below it. */
function damageOf({ tables, tiles, next }: CatalogState, cutMs: number): readonly TileOperation[] {
  const [table] = tables.keys();
  const { id: tile, active } = assertDefined(
    tiles.within(assertDefined(table, 'a table'))[0],
    'a tile',
  );
  const object = tileObjectToJson({
    key: `tiles/${table}/never-committed.parquet`,
    rows: 60,
    bytes: 1,
    crc32: 0,
    dimensions: [0],
    columns: [],
    minTime: nanos(cutMs - 30),
    maxTime: nanos(cutMs + 29),
    measureNames: undefined,
    dimensionValues: new Map(),
  });
  const generations = [assertDefined(active, 'hot rows')];
  const above = [next.tile, next.tile + 1] as (typeof tile)[];
  return [
    { kind: 'tile-cut', tile, at: `${nanos(cutMs)}`, spaceCuts: [`${2n ** 63n}`], above },
    { kind: 'generation-frozen', tile },
    { kind: 'tile-sealed', tile, generations, removed: [], added: [object] },
  ];
}

test('a server skips the invalid seal, and moves the rows to their tiles', async () => {
  let clocked = await startClockedServer({});
  onTestFinished(() => clocked.server.dispose());
  await clocked.createTable('hosts');
  const cutMs = (await clocked.now()) - 60_000;
  const rows = Array.from({ length: 60 }, (_, at) => point(`h${at % 7}`, cutMs - 30 + at, at));
  await clocked.write('hosts', rows);
  await clocked.server.stop();
  await editCatalog(clocked.server.dataDir, (state) => damageOf(state, cutMs));

  clocked = await startClockedServer({ dataDir: clocked.server.dataDir });
  expect(clocked.server.log()).toContain('a metadata record does not apply and was skipped');
  const count = (where: string) =>
    clocked.rows(`SELECT count(*), sum(measure_value::bigint) FROM labs.hosts WHERE ${where}`);
  const expectAllRows = async () => {
    expect(await count('true')).toEqual([['60', '1770']]);
    expect(await count(`time >= from_milliseconds(${cutMs})`)).toEqual([['30', '1335']]);
  };
  await expectAllRows();
  // Clients retry the writes that got no response.
  await clocked.write('hosts', rows.slice(50));
  await expectAllRows();
  await clocked.advance('2d');
  await expectAllRows();
});
