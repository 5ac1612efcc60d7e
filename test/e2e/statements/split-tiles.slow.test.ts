/**
 * An UPDATE of a dimension moves rows between tiles that are split by series. Only a cluster splits
 * tiles, so the test records the cuts itself. The four parts are cut again at different times,
 * one of them also in space, so that the rows of an object have targets that end between them.
 */
import { expect, onTestFinished, test } from 'vitest';
import type { TileId } from '../../../src/base/brand.ts';
import { hash32 } from '../../../src/base/bytes/hash.ts';
import type { CatalogState, TileOperation } from '../../../src/catalog/api.ts';
import { scaled } from '../../harness/scale.ts';
import { point, retention, startClockedServer } from '../../support/servers/clocked-server.ts';
import { editCatalog } from '../../support/servers/edit-catalog.ts';

const HOSTS = 24;
const READINGS = 10;
const KEYS = {
  measure: { first: BigInt(hash32('load') >>> 0) << 32n, width: 1n << 32n, schema: {} },
  host: {
    first: 0n,
    width: 1n << 64n,
    schema: { Schema: { CompositePartitionKey: [{ Type: 'DIMENSION' as const, Name: 'host' }] } },
  },
};

/** Cuts the tile that has this point at its time. */
function cutAt(space: bigint, timeMs: number, spaceCuts: readonly bigint[] = []) {
  return ({ tables, tiles, next }: CatalogState): readonly TileOperation[] => {
    const at = BigInt(timeMs) * 1_000_000n;
    const tile = tiles.at([...tables.keys()][0]!, space, at)!.id;
    const above = [0n, ...spaceCuts].map((_, index) => (next.tile + index) as TileId);
    return [{ kind: 'tile-cut', tile, at: `${at}`, spaceCuts: spaceCuts.map(String), above }];
  };
}

async function splitTable(key: keyof typeof KEYS, args: readonly string[]) {
  const { first, width, schema } = KEYS[key];
  const eighth = (count: number) => first + (width / 8n) * BigInt(count);
  const unsplit = await startClockedServer({});
  onTestFinished(unsplit.server.dispose);
  const { dataDir } = unsplit.server;
  await unsplit.createTable('hosts', {
    ...retention(1, 365),
    ...schema,
    MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
  });
  const startMs = (await unsplit.now()) - 60_000;
  await unsplit.server.stop();
  await editCatalog(
    dataDir,
    cutAt(0n, startMs, [2, 4, 6].map(eighth)),
    cutAt(eighth(2), startMs + 5, [eighth(3)]),
    ...[1, 4, 6].map((part) => cutAt(eighth(part), startMs + 3 + (part >> 1))),
    ...[1, 4, 6].map((part) => cutAt(eighth(part), startMs + READINGS)),
  );
  const clocked = await startClockedServer({ dataDir, args });
  onTestFinished(clocked.server.dispose);
  const write = (prefix: string, value: number, version: number) =>
    clocked.write(
      'hosts',
      Array.from({ length: HOSTS * READINGS }, (_, at) =>
        point(`${prefix}${at % HOSTS}`, startMs + Math.floor(at / HOSTS), value, version),
      ),
    );
  return { clocked, startMs, write };
}

/** The first two have each partition key and each state of the rows. */
const CASES = [
  ['host', 'hot'],
  ['measure', 'offloaded'],
  ['measure', 'hot'],
  ['host', 'offloaded'],
] as const;
const cases = CASES.slice(0, scaled(CASES.length, 2));

test.each(cases)('with the key %s, %s rows move to their new tiles', async (key, rows) => {
  const args = rows === 'offloaded' ? ['--resident-tiles', '0'] : [];
  const { clocked, startMs, write } = await splitTable(key, args);
  const totals = (where: string) =>
    clocked.rows(`SELECT count(*), sum(measure_value::bigint) FROM labs.hosts WHERE ${where}`);
  const all = `${HOSTS * READINGS}`;
  await write('a', 1, 1);
  if (rows === 'offloaded') {
    await clocked.advance('40d');
    await expect.poll(() => clocked.metric('tessera_magnetic_offloaded_tiles')).toBeGreaterThan(1);
  }

  // The hosts of one object move to all tiles, and one host moves alone.
  const rename = "UPDATE labs.hosts SET host = 'b' || substr(host, 2) WHERE";
  expect(await clocked.rows(`${rename} host <> 'a0'`)).toEqual([[`${(HOSTS - 1) * READINGS}`]]);
  expect(await clocked.rows(`${rename} host = 'a0' AND measure_name = 'load'`)).toEqual([
    [`${READINGS}`],
  ]);
  for (let host = 0; host < HOSTS; host++)
    expect(await totals(`host = 'b${host}'`)).toEqual([[`${READINGS}`, `${READINGS}`]]);

  // A write replaces only a row that is in the tile of its series.
  await write('b', 2, 2);
  expect(await totals('true')).toEqual([[all, `${2 * HOSTS * READINGS}`]]);

  // Each of these series has one hot row, in one of the tiles.
  const taken = Array.from({ length: 8 }, (_, at) => point(`c${at}`, startMs + at, 0));
  for (const [at, row] of taken.entries()) {
    await clocked.write('hosts', [row]);
    const update = clocked.rows(`UPDATE labs.hosts SET host = 'c${at}' WHERE host = 'b1'`);
    await expect(update).rejects.toThrow('two rows the same dimensions');
  }
  const joining = clocked.rows("UPDATE labs.hosts SET host = 'd' WHERE host LIKE 'b%'");
  await expect(joining).rejects.toThrow('two rows the same dimensions');
  await clocked.advance('1d');
  expect(await totals("host LIKE 'b%'")).toEqual([[all, `${2 * HOSTS * READINGS}`]]);
});
