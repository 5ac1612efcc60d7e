/**
 * House rules that no general linter checks: line length, headers, and words that are allowed in
 * one place only.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { OPERATIONS } from '../../src/api/timestream/operations/table.ts';

const ROOT = join(import.meta.dirname, '..', '..');
const LINE_LENGTH_MAX = 100;

interface SourceFile {
  readonly path: string;
  readonly text: string;
}

const read = (path: string): SourceFile => ({
  path,
  text: readFileSync(join(ROOT, path), 'utf8'),
});

const filesUnder = (directory: string): readonly SourceFile[] =>
  readdirSync(join(ROOT, directory), { recursive: true })
    .map((name) => join(directory, String(name)))
    .filter((path) => /\.tsx?$/.test(path))
    .map(read);

const isTest = ({ path }: SourceFile) => /\.(test|bench)\.ts$/.test(path);
const programs = [...filesUnder('src'), ...filesUnder('console')];
const sources = programs.filter((file) => !isTest(file));
const everything = [...programs, ...filesUnder('test'), ...filesUnder('bench')];

/** `path:line` of every line outside of comments that matches. */
function linesMatching(files: readonly SourceFile[], pattern: RegExp): readonly string[] {
  return files.flatMap(({ path, text }) =>
    text
      .split('\n')
      .map((line, at) => ({ line, at: at + 1 }))
      .filter(({ line }) => !/^\s*(\*|\/\/|\/\*)/.test(line) && pattern.test(line))
      .map(({ at }) => `${path}:${at}`),
  );
}

describe('every source file', () => {
  test('is found, so the checks below are not vacuous', () => {
    expect(sources.length).toBeGreaterThan(100);
  });

  test('opens with a comment that says what it is for', () => {
    const bare = sources.filter(({ text }) => !/^(#!.*\n)?(\/\*\*|\/\/ )/.test(text));
    expect(bare.map(({ path }) => path)).toEqual([]);
  });

  test(`has no line of more than ${LINE_LENGTH_MAX} characters, except for strings`, () => {
    const long = everything.flatMap(({ path, text }) =>
      text
        .split('\n')
        .map((line, at) => ({ line, at: at + 1 }))
        .filter(({ line }) => line.length > LINE_LENGTH_MAX && !/['"`]|https?:|\//.test(line))
        .map(({ at }) => `${path}:${at}`),
    );
    expect(long).toEqual([]);
  });

  test('contains no unfinished work', () => {
    const marks = new RegExp(`\\b(${['TO', 'DO'].join('')}|${['FIX', 'ME'].join('')})\\b`);
    expect(everything.filter(({ text }) => marks.test(text)).map(({ path }) => path)).toEqual([]);
  });
});

describe('access to the host system is confined', () => {
  const above = sources.filter(
    ({ path }) =>
      !/^console\/|^src\/(host|substrate|engine|server|cli)\/|^src\/[^/]+\.ts$/.test(path),
  );

  test.each([
    ['the time', /\bDate\.now\(|\bnew Date\(\)|\bperformance\.now\(/],
    ['chance', /\bMath\.random\(/],
    ['the environment', /\bprocess\.(env|exit|argv|cwd)\b/],
    ['timers', /\b(setTimeout|setInterval|setImmediate)\(/],
    ['the terminal', /\bconsole\.(log|error|warn|info)\(/],
  ])('%s is used only under host/, substrate/, engine/, server/ and cli/', (_, pattern) => {
    expect(linesMatching(above, pattern)).toEqual([]);
  });
});

test('threads send messages only through post(), which knows what can be transferred', () => {
  const others = sources.filter(({ path }) => path !== 'src/host/threads/thread-messages.ts');
  expect(linesMatching(others, /\bpostMessage\(/)).toEqual([]);
});

describe('only catalog/log knows', () => {
  const others = sources.filter(({ path }) => /^src\/(?!catalog\/log\/)/.test(path));
  const except = (allowed: RegExp) => others.filter(({ path }) => !allowed.test(path));

  test('the stored form of operations', () => {
    const stored = /'(rows-changed|of-account|table-restore-started|table-restored)'/;
    expect(linesMatching(others, stored)).toEqual([]);
    expect(linesMatching(others, /\b(isPause|isRestoring|insertStep|CatalogRecord)\b/)).toEqual([]);
    const codec = /\b(en|de)codeOperation\b|\/log\/(records|transactions-json)\.ts'/;
    expect(linesMatching(others, codec)).toEqual([]);
  });

  test('what each release supports, so that others ask catalog.compatibility', () => {
    // These files advertise the opaque format of this process, and mark the metadata with it.
    const advertising =
      /^src\/(cluster\/members|server\/storage\/(compatibility|rows|stores)|catalog\/(api|catalog-state))\.ts$/;
    const formats = /\b(RECORDS_FORMAT|recordsFormat|markedFormat|formatOfRelease)\b/;
    expect(linesMatching(except(advertising), formats)).toEqual([]);
    const numbered = /\b(recordsFormat|markedFormat) [<>=!]=* \d|\bTRANSACTION_FORMAT\b/;
    expect(linesMatching(others, numbered)).toEqual([]);
    expect(linesMatching(others, /\b(olderMembers|hasOlderMembers)\b/)).toEqual([]);
  });
});

describe('tests', () => {
  test('use no only, skip, todo or fails modifier', () => {
    const partial = /\b(test|it|describe)\.(only|skip|todo|fails)\b/;
    const files = everything.filter(({ path }) => path.endsWith('.test.ts'));
    expect(linesMatching(files, partial)).toEqual([]);
  });
});

describe('COMPATIBILITY.md', () => {
  const text = read('COMPATIBILITY.md').text;

  test('names every operation that is served', () => {
    const served = Object.keys(OPERATIONS);
    expect(served.filter((name) => !text.includes(name))).toEqual([]);
  });
});
