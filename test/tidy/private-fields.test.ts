/** Runs the check that keeps traits and materializations private on small trees of sources. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

const SCRIPT = join(import.meta.dirname, '../../scripts/private-fields.mjs');

/** Returns the exit code, and `path:line` of each violation. */
function check(files: Readonly<Record<string, readonly string[]>>) {
  const root = mkdtempSync(join(tmpdir(), 'tessera-fields-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [path, lines] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), lines.join('\n'));
  }
  const { status, stdout } = spawnSync(process.execPath, [SCRIPT, root], { encoding: 'utf8' });
  return { status, places: (stdout.match(/^src\S+/gm) ?? []).toSorted() };
}

test('fails on every way to read a field outside of its directories', () => {
  const reads = [
    'use(schema.traits);',
    'use(table?.materialization?.source);',
    "use(table['dependents']);",
    "use('materialization' in table);",
    'const { traits } = schema;',
    'const { materialization: bins = {} } = view;',
    "const { ['Traits']: described } = response;",
    'function nested({ schema: { traits } }: TableEntry) {}',
    'views.map(({ materialization }) => materialization);',
    '({ traits } = schema);',
    '[{ schema: { traits: own } }] = tables;',
    'for ({ dependents } of tables);',
  ];
  const found = check({
    'src/ingest/reads.ts': reads,
    'src/catalog/kinds/other.ts': ['use(view.materialization);'],
    'src/catalog/views/other.ts': ['use(schema.traits);'],
  });
  const places = [
    'src/catalog/kinds/other.ts:1',
    'src/catalog/views/other.ts:1',
    ...reads.map((_, at) => `src/ingest/reads.ts:${at + 1}`),
  ];
  expect(found).toEqual({ status: 1, places: places.toSorted() });
});

test('allows the owners and tests to read the fields, and all code to declare and set them', () => {
  const found = check({
    'src/catalog/kinds/own.ts': ['use(schema.traits);'],
    'src/catalog/views/own.ts': ['use(view.materialization, table.dependents);'],
    'src/views/own.ts': ['use(view.materialization);'],
    'src/catalog/log/stored.ts': ['use(record.traits, record.materialization);'],
    'src/ingest/reads.test.ts': ['use(schema.traits);'],
    'src/ingest/writes.ts': [
      '// Not schema.traits.',
      'interface Request { readonly traits?: TableTraits }',
      'const traits = { isAppendOnly: true };',
      'request = { traits, nested: [{ traits }] };',
      'use(names[traits]);',
    ],
  });
  expect(found).toEqual({ status: 0, places: [] });
});
