/**
 * Tests that FRAGMENT_FORMAT is raised when the wire format changes. An example is kept with its
 * number: the types of requests and answers, and the groups that each aggregate makes of some rows.
 * When the number has been raised, the test writes the new example, and fails once.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { deserialize } from 'node:v8';
import { expect, test } from 'vitest';
import { declaredForm } from '../../../test/support/declared-form.ts';
import { FIRST_RELEASE } from '../../../test/support/inputs/first-release-rows.ts';
import { ALL_TIME } from '../../../test/support/models/memory-model.ts';
import { assertDefined } from '../../base/assert.ts';
import { createMemoryStore, type TileImage } from '../../memory/api.ts';
import {
  aggregateOf,
  FRAGMENT_FORMAT,
  type KernelAggregate,
  type KernelColumn,
  type ScanKernel,
} from '../../operators/api.ts';
import { runFragment } from '../execute/execute.ts';
import { decodeGroups } from '../kernel/groups/encoded-groups.ts';
import { TileDictionaries } from '../read/tile-dictionaries.ts';

const EXAMPLE = new URL('../../../test/support/fragment-format.txt', import.meta.url);
const CHANGED =
  'The wire format of fragments has changed: raise FRAGMENT_FORMAT in src/operators/fragment.ts';
const WRITTEN = 'The example was rewritten because FRAGMENT_FORMAT has changed: commit it';

const DOUBLE: KernelColumn = { kind: 'measure', columnId: 4, type: 'double' };
const BIGINT: KernelColumn = { kind: 'measure', columnId: 5, type: 'bigint' };
const TEXT: KernelColumn = { kind: 'measure', columnId: 6, type: 'varchar' };
const HOST: KernelColumn = { kind: 'dimension', dimensionId: 0 };

const AGGREGATES: Readonly<Record<KernelAggregate['kind'], KernelAggregate>> = {
  'count-rows': { kind: 'count-rows' },
  count: { kind: 'count', column: BIGINT },
  sum: { kind: 'sum', column: DOUBLE },
  avg: { kind: 'avg', column: BIGINT },
  stddev_samp: { kind: 'stddev_samp', column: DOUBLE },
  stddev_pop: { kind: 'stddev_pop', column: DOUBLE },
  var_samp: { kind: 'var_samp', column: DOUBLE },
  var_pop: { kind: 'var_pop', column: DOUBLE },
  skewness: { kind: 'skewness', column: DOUBLE },
  kurtosis: { kind: 'kurtosis', column: BIGINT },
  corr: { kind: 'corr', column: DOUBLE, x: BIGINT },
  covar_samp: { kind: 'covar_samp', column: DOUBLE, x: BIGINT },
  covar_pop: { kind: 'covar_pop', column: DOUBLE, x: BIGINT },
  regr_slope: { kind: 'regr_slope', column: DOUBLE, x: BIGINT },
  regr_intercept: { kind: 'regr_intercept', column: DOUBLE, x: BIGINT },
  'sum-integer': { kind: 'sum-integer', column: BIGINT },
  min: { kind: 'min', column: DOUBLE },
  max: { kind: 'max', column: BIGINT },
  first: { kind: 'first', column: TEXT },
  last: { kind: 'last', column: BIGINT },
  'time-series': { kind: 'time-series', column: DOUBLE },
  percentile: { kind: 'percentile', column: DOUBLE, at: 0.5 },
  distinct: { kind: 'distinct', column: BIGINT },
  'distinct-texts': { kind: 'distinct-texts', column: TEXT },
};

/** Has a kernel group the rows by host. */
async function groupsOf(aggregate: KernelAggregate): Promise<unknown> {
  const { parts } = deserialize(FIRST_RELEASE.answer) as { parts: { blocks: Uint8Array[] }[] };
  const image = deserialize(assertDefined(parts[0]?.blocks[0], 'an image')) as TileImage;
  const memory = createMemoryStore({ memoryLimitBytes: 2 ** 26 });
  const { descriptor: tile } = (await memory.adoptImage(image)).snapshot(ALL_TIME);
  const kernel: ScanKernel = {
    keys: [{ kind: 'series', column: HOST }],
    aggregates: [aggregate],
    time: {},
    seriesFilters: [],
    rowFilters: [],
  };
  const sources = [{ kind: 'tile' as const, tile, place: 0 }];
  const rows = await runFragment(
    aggregateOf(kernel, { scanId: 0, names: [], mode: { kind: 'partial' } }, sources),
    { engine: undefined, slabs: memory.slabs, dictionaries: new TileDictionaries() },
    { turn: async () => {}, signal: new AbortController().signal, readings: [] },
  );
  return assertDefined(rows, 'groups').blocks.map(decodeGroups);
}

/** Writes typed arrays and maps with their names. */
function named(_: string, value: unknown): unknown {
  if (value instanceof Map) return { Map: [...value] };
  if (!ArrayBuffer.isView(value)) return value;
  return `${value.constructor.name} ${Array.from(value as Int32Array).join(' ')}`;
}

test('the wire format of fragments matches its version number', async () => {
  const groups = await Promise.all(
    Object.entries(AGGREGATES).map(
      async ([kind, aggregate]) => `${kind}: ${JSON.stringify(await groupsOf(aggregate), named)}`,
    ),
  );
  const types = [
    declaredForm('operators/fragment.ts', ['FragmentsRequest', 'FragmentsResponse']),
    declaredForm('scan/kernel/groups/encoded-groups.ts', ['encodeGroups']),
  ].join('\n');
  const example = [`FRAGMENT_FORMAT ${FRAGMENT_FORMAT}`, types, ...groups, ''].join('\n\n');
  const kept = readFileSync(EXAMPLE, 'utf8');
  const isSameNumber = kept.startsWith(`FRAGMENT_FORMAT ${FRAGMENT_FORMAT}\n`);
  if (!isSameNumber) writeFileSync(EXAMPLE, example);
  expect(isSameNumber, WRITTEN).toBe(true);
  expect(example, CHANGED).toBe(kept);
});
