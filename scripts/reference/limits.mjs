/**
 * The limits that a user can meet: the constants of src/base/limits/ whose comments end with
 * `@public`. Sections are comments of the form `// --- title ---`.
 */
import ts from 'typescript';
import { page, sentence, table } from './markdown.mjs';

/** The modules that hold limits, in the order in which the page shows them. */
export const LIMIT_MODULES = [
  'write',
  'catalog',
  'access',
  'requests',
  'buckets',
  'formats',
  'batch-load',
  'bulk',
  'migration',
  'query',
  'promql',
  'unload',
  'store',
  'manifests',
  'series-index',
  'range-reads',
  'views',
  'alerts',
  'substrate',
  'backup',
  'cluster',
  'cells',
  'memory',
  'time',
].map((name) => `base/limits/${name}`);

export function limitsPage(sources, values) {
  const sections = sources.flatMap(readLimits).flatMap(({ title, limits }) => [
    `## ${sentence(title).slice(0, -1)}`,
    table(
      ['limit', 'value'],
      limits.map(({ name, meaning }) => [cellText(meaning), valueText(name, values[name])]),
    ),
  ]);
  return page({
    title: 'Limits',
    source: 'src/base/limits/',
    blocks: [
      'Limits that Amazon Timestream publishes have the same values here. All limits are fixed; ' +
        'what can be set is in [configuration.md](configuration.md). The reason for each value stands ' +
        'beside it in the source.',
      ...sections,
    ],
  });
}

/** Sections in the order of the file, each with its public constants; none without such constants. */
export function readLimits(source) {
  const file = ts.createSourceFile('limits.ts', source, ts.ScriptTarget.ES2023, true);
  const sections = [];
  for (const statement of file.statements) {
    const comments = commentsBefore(source, statement);
    const title = comments.map((text) => /^\/\/ --- (.*) ---$/.exec(text)?.[1]).find(Boolean);
    if (title !== undefined) sections.push({ title, limits: [] });
    const meaning = publicMeaning(comments.at(-1) ?? '');
    if (meaning === undefined || !ts.isVariableStatement(statement)) continue;
    for (const { name } of statement.declarationList.declarations) {
      sections.at(-1).limits.push({ name: name.getText(file), meaning });
    }
  }
  return sections.filter(({ limits }) => limits.length > 0);
}

function commentsBefore(source, statement) {
  const ranges = ts.getLeadingCommentRanges(source, statement.getFullStart()) ?? [];
  return ranges.map(({ pos, end }) => source.slice(pos, end));
}

/** The text of a JSDoc comment on one line; undefined when it does not end with `@public`. */
function publicMeaning(comment) {
  const text = comment
    .slice(3, -2)
    .replaceAll(/\n\s*\*/g, ' ')
    .replaceAll(/\s+/g, ' ')
    .trim();
  return text.endsWith(' @public') ? text.slice(0, -' @public'.length) : undefined;
}

/** The first sentence. The rest gives the rationale for readers of the source. */
function cellText(meaning) {
  return meaning.split('. ', 1)[0].replace(/\.$/, '');
}

const TIMES = [
  ['day', 86_400_000],
  ['hour', 3_600_000],
  ['minute', 60_000],
  ['second', 1000],
  ['millisecond', 1],
];
const SIZES = [
  ['GiB', 2 ** 30],
  ['MiB', 2 ** 20],
  ['KiB', 2 ** 10],
  ['byte', 1],
];

/** The value with the unit that the constant's name ends with, before _MIN, _MAX or _DEFAULT. */
function valueText(name, value) {
  const [, unit] = /_(MS|BYTES|HOURS|DAYS|SHARE)(?:_\w+)?$/.exec(name) ?? [];
  if (unit === 'MS') return inLargestUnit(value, TIMES);
  if (unit === 'BYTES') return inLargestUnit(value, SIZES);
  if (unit === 'SHARE') return `${value * 100} %`;
  const number = value.toLocaleString('en-US');
  return unit === undefined ? number : `${number} ${unit.toLowerCase()}`;
}

/** The value in the largest unit of which it is a whole number. */
function inLargestUnit(value, units) {
  const [unit, size] = units.find(([, each]) => value % each === 0);
  const count = value / size;
  const isPlural = count !== 1 && !unit.endsWith('B');
  return `${count.toLocaleString('en-US')} ${unit}${isPlural ? 's' : ''}`;
}
