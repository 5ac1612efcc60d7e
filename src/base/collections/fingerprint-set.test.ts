import { expect, test } from 'vitest';
import { FingerprintSet } from './fingerprint-set.ts';

test('members and their marks survive growth, and other strings are not found', () => {
  const keys = Array.from({ length: 50_000 }, (_, at) => `tiles/5/${at.toString(16)}.parquet`);
  const set = new FingerprintSet();
  for (const [at, key] of keys.entries()) {
    set.add(key);
    if (at % 2 === 0) set.mark(key);
  }
  for (const key of keys.slice(0, 100)) set.add(key);
  expect(set.mark(keys[0]!)).toBe(true);
  expect(set.mark('tiles/6/0.parquet')).toBe(false);
  expect(set.unmarked).toBe(25_000);
  expect(keys.filter((key) => !set.has(key) || set.has(`${key}x`))).toEqual([]);
  expect(keys.filter((key, at) => set.isUnmarked(key) !== (at % 2 === 1))).toEqual([]);
});
