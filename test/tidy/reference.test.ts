/**
 * Checks that the reference documentation agrees with the sources. It is generated in memory and
 * compared with the files, and the tables in the sources have to document every entry.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { LIMIT_MODULES, readLimits } from '../../scripts/reference/limits.mjs';
import { METRIC_MODULES } from '../../scripts/reference/metrics.mjs';
import { referencePages } from '../../scripts/reference/pages.mjs';
import { SERVICE_ERRORS } from '../../src/base/errors.ts';
import { OPTIONS } from '../../src/host/config/options.ts';
import { documentedFunctions } from '../../src/query/analyse/functions/registry.ts';

const ROOT = join(import.meta.dirname, '..', '..');
const FOLDER = join(ROOT, 'docs', 'reference');
const COMMAND = 'npm run reference';

const readSource = (module: string): string =>
  readFileSync(join(ROOT, 'src', `${module}.ts`), 'utf8');

const pages = await referencePages({
  load: (module) => import(join(ROOT, 'src', `${module}.ts`)),
  readSource,
});

const generated = readdirSync(FOLDER, { recursive: true, withFileTypes: true })
  .filter((entry) => entry.isFile())
  .map((entry) => join(entry.parentPath, entry.name).slice(FOLDER.length + 1))
  .filter((path) => readFileSync(join(FOLDER, path), 'utf8').startsWith('<!-- Generated'));

describe('docs/reference', () => {
  test(`has no generated page other than those of the sources (else: ${COMMAND})`, () => {
    expect([...generated].sort()).toEqual([...pages.keys()].sort());
  });

  test.each([...pages])(`%s matches the sources (else: ${COMMAND})`, (path, text) => {
    expect(readFileSync(join(FOLDER, path), 'utf8')).toBe(text);
  });
});

describe('the tables of the reference', () => {
  test('include every metrics.ts', () => {
    const found = readdirSync(join(ROOT, 'src'), { recursive: true })
      .map(String)
      .filter((path) => path.endsWith('/metrics.ts') && path !== 'host/metrics/metrics.ts');
    const named = METRIC_MODULES.map(({ module }) => `${module}.ts`);
    expect(named.toSorted()).toEqual(found.toSorted());
  });

  test('have one limit of each name, by which its value is found', () => {
    const names = LIMIT_MODULES.flatMap(
      (module) => readSource(module).match(/(?<=^export const )\w+/gm) ?? [],
    );
    expect(names.filter((name, at) => names.indexOf(name) < at)).toEqual([]);
  });

  test('include every module that defines limits', () => {
    const found = readdirSync(join(ROOT, 'src', 'base', 'limits'));
    expect(LIMIT_MODULES.map((module) => `${basename(module)}.ts`).toSorted()).toEqual(found);
  });

  test('are the only place where metrics are created', () => {
    const elsewhere = readdirSync(join(ROOT, 'src'), { recursive: true })
      .map(String)
      .filter((path) => /(?<!\.test|\/metrics)\.ts$/.test(path))
      .filter((path) =>
        /new (Counter|Gauge|Histogram|Summary)\(/.test(readSource(path.slice(0, -3))),
      );
    expect(elsewhere).toEqual([]);
  });

  test('list every metric that a module names', () => {
    const named = METRIC_MODULES.flatMap(({ module }) => [
      ...readSource(module).matchAll(/name: '(tessera_\w+)'/g),
    ]);
    const page = pages.get('metrics.md') ?? '';
    expect(named.length).toBeGreaterThan(20);
    expect(named.map(([, name]) => name).filter((name) => !page.includes(`\`${name}\``))).toEqual(
      [],
    );
  });

  test('give every metric a help text', () => {
    const rows = [...(pages.get('metrics.md') ?? '').matchAll(/^\| `(\w+)` .*\| (.*) \|$/gm)];
    expect(rows.length).toBeGreaterThan(20);
    expect(rows.filter(([, , help]) => !isSentence(help)).map(([, name]) => name)).toEqual([]);
  });

  test('describe every setting, every error and every public limit', () => {
    const sources = LIMIT_MODULES.map(readSource);
    const limits = sources.flatMap(readLimits).flatMap((section) => section.limits);
    const described = [
      ...OPTIONS.map(({ name, description }) => [name, description] as const),
      ...Object.entries(SERVICE_ERRORS).map(([name, { when }]) => [name, when] as const),
      ...limits.map(({ name, meaning }) => [name, meaning] as const),
    ];
    expect(limits.length).toBeGreaterThan(50);
    expect(described.filter(([, text]) => !isSentence(text)).map(([name]) => name)).toEqual([]);
  });

  test('describe every SQL function', () => {
    const functions = documentedFunctions().flatMap((family) => family.functions);
    expect(functions.filter(({ doc }) => !isSentence(doc)).map(({ name }) => name)).toEqual([]);
  });
});

/** A sentence has at least two words, so that it says more than the name. */
function isSentence(text: string | undefined): boolean {
  return text !== undefined && /\S\s+\S/.test(text.trim());
}
