/**
 * Checks the documents that are not generated: every link resolves, every decision is listed, and
 * the changelog has the current version. reference.test.ts checks the generated documents.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { environmentName, OPTIONS } from '../../src/host/config/options.ts';

const ROOT = join(import.meta.dirname, '..', '..');
const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');

const documents = [
  ...readdirSync(ROOT).filter((name) => name.endsWith('.md')),
  ...readdirSync(join(ROOT, 'docs'), { recursive: true })
    .map((name) => join('docs', String(name)))
    .filter((path) => path.endsWith('.md')),
];

/** Leaves out blocks of code, whose comments look like headings. */
const withoutCode = (text: string): string =>
  text.replace(/^( *)(```+|~~~+)[\s\S]*?^ *\2.*$/gm, '');

/**
 * The anchors that GitHub gives the headings of a document: letters, digits, hyphens and
 * underscores of the text, with hyphens for spaces, and a number if an earlier heading has the
 * same.
 */
function anchorsIn(document: string): ReadonlySet<string> {
  const anchors = new Set<string>();
  const counts = new Map<string, number>();
  for (const [, heading = ''] of withoutCode(document).matchAll(/^#{1,6} +(.*?)(?: +#+)? *$/gm)) {
    const text = heading.replace(/!?\[([^\]]*)\]\([^)]*\)/g, '$1').toLowerCase();
    const anchor = text.replace(/[^\p{L}\p{M}\p{N}\p{Pc}\- ]/gu, '').replaceAll(' ', '-');
    let own = anchor;
    while (anchors.has(own)) {
      const count = (counts.get(anchor) ?? 0) + 1;
      counts.set(anchor, count);
      own = `${anchor}-${count}`;
    }
    anchors.add(own);
  }
  return anchors;
}

test('headings have the anchors that GitHub gives them', () => {
  const document = `# \`a\` & b_c\n~~~sh\n# no heading\n~~~\n## Über [x](y.md), [z]\n## A\n## A 1\n## A`;
  expect([...anchorsIn(document)]).toEqual(['a--b_c', 'über-x-z', 'a', 'a-1', 'a-2']);
});

describe('the documents', () => {
  test('are found, so the checks below are not vacuous', () => {
    expect(documents.length).toBeGreaterThan(20);
  });

  test('have no link to a missing file', () => {
    const broken = documents.flatMap((path) =>
      [...read(path).matchAll(/\]\(([^)#\s]+)(?:#[^)]*)?\)/g)]
        .map(([, target = '']) => target)
        .filter((target) => !/^https?:/.test(target))
        .filter((target) => !existsSync(join(ROOT, dirname(path), target)))
        .map((target) => `${path}: ${target}`),
    );
    expect(broken).toEqual([]);
  });

  test('have no link to a missing heading', () => {
    // The changelog describes earlier versions, whose documents had other headings.
    const current = documents.filter((path) => path !== 'CHANGELOG.md');
    const broken = current.flatMap((path) =>
      [...withoutCode(read(path)).matchAll(/\]\(([^)#\s]*)#([^)\s]+)\)/g)]
        .map(([, file = '', anchor = '']) => ({ file, anchor }))
        .filter(({ file }) => file === '' || /^(?!https?:).*\.md$/.test(file))
        .filter(({ file, anchor }) => {
          const target = file === '' ? path : join(dirname(path), file);
          return !anchorsIn(read(target)).has(decodeURIComponent(anchor));
        })
        .map(({ file, anchor }) => `${path}: ${file}#${anchor}`),
    );
    expect(broken).toEqual([]);
  });

  test('list every decision, each with its context, choice and consequences', () => {
    const index = read('docs/decisions/README.md');
    const decisions = readdirSync(join(ROOT, 'docs', 'decisions')).filter((name) =>
      /^\d{4}-/.test(name),
    );
    expect(decisions.length).toBeGreaterThan(0);
    for (const name of decisions) {
      expect(index).toContain(name);
      const text = read(join('docs', 'decisions', name));
      for (const part of ['**Context.**', '**Choice.**', '**Consequences.**']) {
        expect(text, name).toContain(part);
      }
    }
  });

  test('mention the current version', () => {
    const { version } = JSON.parse(read('package.json')) as { version: string };
    expect(read('CHANGELOG.md')).toContain(`## ${version}`);
  });
});

test('files in deploy/ use only settings that exist', () => {
  const files = readdirSync(join(ROOT, 'deploy'), { withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ name }) => read(join('deploy', name)));
  const named = files.flatMap((text) => text.match(/\bTESSERA_[A-Z0-9_]+(?=[:=,]| \})/g) ?? []);
  expect(named.length).toBeGreaterThan(20);
  const there = new Set(OPTIONS.map(({ name }) => environmentName(name)));
  expect(named.filter((name) => !there.has(name))).toEqual([]);
});
