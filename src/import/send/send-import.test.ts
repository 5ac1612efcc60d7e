import { expect, test } from 'vitest';
import { nextTurn } from '../../host/timers.ts';
import { openSources } from '../detect/open-source.ts';
import type { Mapping } from '../infer/mapping.ts';
import type { FileStore } from '../read/file-store.ts';
import type { SenderOptions } from './row-sender.ts';
import { sendImport } from './send-import.ts';

const MAPPING: Mapping = {
  time: { column: 'time', format: 'iso', zone: 'UTC' },
  dimensions: { site: 'site' },
  measureName: { value: 'm' },
  measures: { x: { column: 'x', type: 'double' } },
};
const ROWS = 30_000;

/** Imports a file, and returns the greatest number of batches that were being sent at once. */
async function mostAtOnce(streams: SenderOptions | undefined): Promise<number> {
  const lines = Array.from({ length: ROWS }, (_, at) => `2026-01-01T00:00:00Z,s${at % 9},${at}\n`);
  const bytes = new TextEncoder().encode(`time,site,x\n${lines.join('')}`);
  const slice = (from: number, until?: number) => ({
    arrayBuffer: async () => bytes.slice(from, until).buffer,
  });
  const store: FileStore = {
    open: async (name) => ({ name, size: bytes.length, modifiedMs: 0, slice }),
    gunzip: (packed) => packed,
  };
  let [sending, most, stored] = [0, 0, 0];
  const send = async () => {
    most = Math.max(most, ++sending);
    await nextTurn();
    sending--;
    return { repeated: 0, refused: [] };
  };
  await sendImport(
    store,
    { files: await openSources(store, { path: 'a.csv' }, {}), mapping: MAPPING },
    {
      connections: 4,
      sender: { send },
      name: 'import',
      streams,
      signal: new AbortController().signal,
      onDone(rows) {
        stored += rows.stored;
      },
    },
  );
  expect(stored).toBe(ROWS);
  return most;
}

test('a small import sends its batches in turn, so that the first row of a key is kept', async () => {
  const unused = () => Promise.reject(new Error('a small import opens no stream'));
  const streams = { database: 'iot', table: 'cpu', post: unused, pause: unused };
  expect(await mostAtOnce(streams)).toBe(1);
});

test('an import uses several connections to a service without streams', async () => {
  expect(await mostAtOnce(undefined)).toBeGreaterThan(1);
});
