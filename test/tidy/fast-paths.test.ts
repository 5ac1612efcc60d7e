/** Tests that fast paths are allow-lists, which a new plan field or overload cannot slip through. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { overloadsOf } from '../../src/query/analyse/functions/registry.ts';
import { IGNORING_DUPLICATES } from '../../src/query/plan/aggregate-divider.ts';
import { KERNEL_AGGREGATES } from '../../src/query/plan/kernel-aggregates.ts';
import { KERNEL_FUNCTIONS } from '../../src/query/plan/value-reader.ts';

const TREE = 'query/analyse/typed.ts';

/** A file, the text after which a field is added, and the fast paths that have to notice it. */
const TYPES: readonly (readonly [file: string, after: string, noticedBy: readonly string[]])[] = [
  [
    'operators/kernel.ts',
    'interface Aggregation<C = KernelColumn> {',
    ['needed-rows', 'summed-groups', 'kernel', 'plan-cache'],
  ],
  [
    'operators/filter.ts',
    'interface Filter<C = KernelColumn> {',
    ['needed-rows', 'summed-groups', 'kernel', 'plan-cache'],
  ],
  ['operators/operators.ts', 'interface Scan extends Metered {', ['search-rows', 'placement']],
  ['base/types.ts', 'interface RowBounds {', ['needed-rows', 'filter']],
  ['query/plan/scan-plan.ts', 'interface ScanPlan {', ['scanned-table', 'plan-cache']],
  ['query/plan/plan-query.ts', 'interface QueryPlan {', ['plan-cache']],
  ['query/plan/direct.ts', 'interface DirectResult {', ['near-bins']],
  [TREE, 'interface AggregateCall {', ['kernel-aggregates', 'window-calls', 'aggregate-divider']],
  [TREE, "readonly kind: 'aggregate';", ['kernel-rule', 'divided-grouping', 'scan-plan']],
  [TREE, "readonly kind: 'filter';", ['kernel-input', 'scan-plan']],
  [TREE, "readonly kind: 'window';", ['read-ordered', 'scan-plan']],
  [TREE, "readonly kind: 'sort';", ['direct', 'scan-plan']],
  [TREE, "readonly kind: 'join';", ['read-ordered', 'lookup-joins', 'spread', 'scan-plan']],
  [TREE, "readonly kind: 'set';", ['scan-plan']],
];

test('a new optional field of a plan fails to compile in each fast path that reads the plan', () => {
  const copy = mkdtempSync(join(tmpdir(), 'tessera-fields-'));
  onTestFinished(() => rmSync(copy, { recursive: true }));
  cpSync('src', join(copy, 'src'), {
    recursive: true,
    filter: (path) => !path.endsWith('.test.ts'),
  });
  cpSync('package.json', join(copy, 'package.json'));
  cpSync('tsconfig.json', join(copy, 'tsconfig.json'));
  symlinkSync(resolve('node_modules'), join(copy, 'node_modules'));
  for (const [at, [file, after]] of TYPES.entries()) {
    const path = join(copy, 'src', file);
    writeFileSync(
      path,
      readFileSync(path, 'utf8').replace(after, `$& readonly added${at}_?: number;`),
    );
  }
  const compiler = resolve('node_modules/typescript-native/bin/tsc');
  const { stdout } = spawnSync(process.execPath, [compiler, '-p', '.'], {
    cwd: copy,
    encoding: 'utf8',
  });
  const errors = stdout.split(/\n(?=src)/);
  const unnoticed = TYPES.flatMap(([, after, noticedBy], at) =>
    noticedBy
      .filter(
        (name) =>
          !errors.some((error) => error.includes(`/${name}.ts(`) && error.includes(`added${at}_`)),
      )
      .map((name) => `${name}: ${after}`),
  );
  expect(unnoticed).toEqual([]);
});

test('every signature that a fast path lists is that of an overload', () => {
  const listed = [...KERNEL_AGGREGATES.keys(), ...KERNEL_FUNCTIONS.keys(), ...IGNORING_DUPLICATES];
  const exists = (id: string) =>
    overloadsOf(/^\w+/.exec(id)?.[0] ?? '').some((each) => each.id === id);
  expect(listed.filter((id) => !exists(id))).toEqual([]);
});
