/**
 * Measures what the catalog does with its maps: looking up names of dimensions and measures and ids
 * of tiles with every write, and changing one entry at a time. For comparison it measures a Map
 * that is copied for each change. To compare a library, add an entry to `MAPS`.
 *
 * One operation is 1,000 look-ups or 10 changes.
 */
import { test } from 'vitest';
import { assert } from '../assert.ts';
import { PersistentMap } from './persistent-map.ts';

interface Changeable<K> {
  get(key: K): number | undefined;
  with(key: K, value: number): Changeable<K>;
}

class CopiedMap<K> extends Map<K, number> implements Changeable<K> {
  with(key: K, value: number): CopiedMap<K> {
    return new CopiedMap<K>(this).set(key, value);
  }
}

type Make = <K extends string | number>(entries: (readonly [K, number])[]) => Changeable<K>;

const MAPS: Readonly<Record<string, Make>> = {
  PersistentMap: (entries) => PersistentMap.of(entries),
  'copied Map': (entries) => new CopiedMap(entries),
};

const DIMENSIONS = [
  'region',
  'datacenter',
  'rack',
  'os',
  'arch',
  'team',
  'service',
  'service_version',
  'service_environment',
  'hostname',
];

function compare<K extends string | number>(what: string, keys: readonly K[]): void {
  const entries = keys.map((key, i) => [key, i] as const);
  // The order is pseudo-random, so that a processor cannot predict it.
  const requested = Array.from(
    { length: 1000 },
    (_, i) => keys[(i * 7919 * 104_729) % keys.length]!,
  );
  test(`look-ups among ${what}`, async ({ bench }) => {
    const cases = Object.entries(MAPS).map(([name, make]) => {
      const map = make(entries);
      return bench(name, () => {
        let found = 0;
        for (const key of requested) if (map.get(key) !== undefined) found++;
        assert(found === requested.length, 'a key is missing');
      });
    });
    await bench.compare(...cases);
  });
  test(`changes among ${what}`, async ({ bench }) => {
    const cases = Object.entries(MAPS).map(([name, make]) => {
      let map = make(entries);
      return bench(name, () => {
        for (const key of requested.slice(0, 10)) map = map.with(key, 1);
      });
    });
    await bench.compare(...cases);
  });
}

compare('10 dimensions', DIMENSIONS);
compare(
  '2,000 measures',
  Array.from({ length: 2000 }, (_, i) => `measure_${i}`),
);
compare(
  '100,000 tiles',
  Array.from({ length: 100_000 }, (_, i) => i + 1),
);
