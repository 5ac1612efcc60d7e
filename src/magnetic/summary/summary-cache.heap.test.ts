/** Compares the size that the summary cache reports with the memory that it retains. */

import { link } from 'node:fs/promises';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import {
  openWorkbench,
  summaryOf,
  type Workbench,
  writeObject,
} from '../../../test/support/components/objects.ts';
import { retainedBytes } from '../../../test/support/retained-bytes.ts';
import { TableSchema } from '../../catalog/api.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { ALL_TIMES_NANOS, type ObjectSummary, objectLayout, SummaryCache } from '../api.ts';
import { addTail } from '../format/object-tail.ts';
import { ObjectReader } from '../read/object-reader.ts';

const OBJECTS = 400;
const FIRST_ATTRIBUTE = 4;

let bench: Workbench;
beforeAll(async () => {
  bench = await openWorkbench();
});
afterAll(() => bench.close());

describe.each([
  { measures: 1, requested: 1 },
  { measures: 50, requested: 1 },
  { measures: 10, requested: 10 },
])('with $requested of $measures measures in each object', ({ measures, requested }) => {
  const stored = Array.from({ length: measures }, (_, at) => FIRST_ATTRIBUTE + at);
  const columns = stored.slice(0, requested);
  const detail = { spanNanos: ALL_TIMES_NANOS, isBySeries: true };
  const use = (summary: ObjectSummary | undefined) =>
    columns.map((id) => summary!.measures.get(id)!.sums);
  const reads: Record<string, (cache: SummaryCache, path: string) => Promise<unknown>> = {
    footers: (summaries, path) => ObjectReader.with(path, async () => {}, { summaries }),
    summaries: (cache, path) => cache.read({ path }, { columns }, use),
    'coarse summaries': (cache, path) => cache.read({ path }, { columns, detail }, use),
  };

  let paths: readonly string[];
  beforeAll(async () => {
    const path = await objectWith(stored);
    paths = Array.from({ length: OBJECTS }, (_, at) => `${path}.${at}`);
    await Promise.all(paths.map((each) => link(path, each)));
  });

  test.each(Object.entries(reads))('%s take about the reported memory', async (_, read) => {
    const cache = new SummaryCache(2 ** 30);
    for (const path of paths) await read(cache, path);
    const [reported, full] = [cache.bytes, retainedBytes()];
    cache.clear();
    const empty = retainedBytes();

    const taken = full.heap - empty.heap + full.buffers - empty.buffers;
    expect(taken / reported).toBeLessThan(1.5);
    expect(taken / reported).toBeGreaterThan(0.5);
  });
});

/** Writes six hours of one series, whose summary has little data beside its structure. */
async function objectWith(columns: readonly number[]): Promise<string> {
  const schema = TableSchema.empty.extended({
    dimensions: ['host'],
    measures: [{ name: 'cpu', type: 'multi', dimensions: ['host'] }],
    attributes: columns.map((id) => ({ name: `value${id}`, type: 'double' })),
  });
  const layout = objectLayout(schema, { dimensions: [0], columns });
  const relation = `SELECT 'a' AS d0, 'cpu' AS measure_name, i * 1000000000 AS "time",
    1::BIGINT AS ts_version, ${columns.map((id) => `(hash(i) % 100)::DOUBLE AS c${id}`)}
    FROM range(6 * 3600) AS t(i)`;
  const path = `${bench.directory}/${columns.length}.parquet`;
  const plan = { layout, relation, path, sortFirst: undefined };
  const contents = (await writeObject(bench.engine, plan))!;
  await addTail(nodeDisk, path, {
    summary: (await summaryOf({ path, contents, layout }))!,
    blockBytesMin: 4096,
  });
  return path;
}
