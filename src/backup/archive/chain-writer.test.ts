/** What a chain records about the beginning of a log. */
import { expect, test } from 'vitest';
import { ChainWriter, type ChainWriterDeps } from './chain-writer.ts';
import type { Progress } from './progress.ts';

test.each([
  { reported: 3, archived: 5 },
  { reported: 7, archived: 7 },
])('a log that began at 5 and reports $reported begins at $archived', async (each) => {
  const after = { file: 'index', offset: 0 };
  const advance = { log: 'rows', atMs: 2, durable: 9, first: each.reported };
  const deps = {
    index: {
      read: () => [{ advance, after: { ...after, offset: 1 } }],
      retain: () => {},
      truncate: async () => {},
    },
    progressStore: { isShared: false, write: async () => {} },
    metrics: { bytes: { inc: () => {} } },
    metadataLog: 'metadata',
  };
  const progress: Progress = {
    chain: 'chain',
    segment: 1,
    after,
    watermark: new Map([['rows', 9]]),
    untilMs: 1,
    ranges: { rows: { first: 5, durable: 9 } },
    starts: new Map([['rows', [[5, 0]]]]),
    small: [],
    added: [],
    checkpoint: undefined,
    hasErasedRows: false,
  };
  const writer = new ChainWriter(deps as unknown as ChainWriterDeps, progress);
  const repository = { objects: { putIfAbsent: async () => 'stored' } };
  await writer.append(repository as never, undefined as never, async () => {});
  expect(writer.progress.segment).toBe(2);
  expect(writer.progress.ranges).toMatchObject({ rows: { first: each.archived } });
});
