/** SQL functions: one page for each family, and an index of all names. */
import { code, kebab, page, table } from './markdown.mjs';

const SOURCE = 'src/query/analyse/functions';

export function functionPages(families) {
  const there = families
    .map((family) => ({ ...family, functions: family.functions.filter((f) => !isNotYet(f)) }))
    .filter(({ functions }) => functions.length > 0);
  const missing = families.flatMap(({ functions }) => functions.filter(isNotYet));
  const pages = there.map((family) => [`sql/${fileOf(family)}`, familyPage(family)]);
  return [['sql/README.md', indexPage(there, missing)], ...pages];
}

function fileOf({ title }) {
  return `${kebab(title.replace(/ functions$/, ''))}.md`;
}

/** The functions of a family in the order of the table, each with its overloads and aliases. */
function byFunction({ functions }) {
  const found = [];
  for (const name of new Set(functions.map((overload) => overload.name))) {
    const overloads = functions.filter((overload) => overload.name === name);
    const same = found.find((earlier) => isAlias(overloads, earlier.overloads));
    if (same === undefined) found.push({ name, aliases: [], overloads });
    else same.aliases.push(name);
  }
  return found;
}

/** Aliases of one definition share the lowering of each overload. */
function isAlias(overloads, others) {
  return (
    overloads.length === others.length &&
    overloads.every(
      ({ lower, doc, signature }, index) =>
        lower === others[index].lower &&
        doc === others[index].doc &&
        signature === others[index].signature,
    )
  );
}

function indexPage(families, missing) {
  const rows = families.map((family) => {
    const names = byFunction(family).flatMap(({ name, aliases }) =>
      [name, ...aliases].map((text) => `[${text}](${fileOf(family)}#${anchor(name)})`),
    );
    return [`[${family.title}](${fileOf(family)})`, names.join(', ')];
  });
  return page({
    title: 'SQL functions',
    source: SOURCE,
    blocks: [
      'By family. Names are matched without regard to case. `SHOW FUNCTIONS` lists them on a server. ' +
        `Refused with \`not supported yet\`: ${missing.map(({ name }) => code(name)).join(', ')}.`,
      '**Reading a signature**: `max(T) -> T   for any orderable T` takes values of any type that ' +
        'has an order; those of a comparable one can be tested for equality. `varchar...` at the ' +
        'end may be repeated, or left out; `timestamp|date` is either. `(T) -> U` is a lambda.',
      '**Coercions** that happen by themselves: `integer` to `bigint` to `double`, `date` to ' +
        '`timestamp`, `varchar` to `timestamp` or `date`, NULL to any type. An overload that needs ' +
        'none, or smaller ones, is preferred.',
      '**NULL arguments** give NULL, unless a function takes them, which its description says. ' +
        'Aggregates leave NULLs out unless their description says otherwise.',
      table(['family', 'functions'], rows),
    ],
  });
}

function familyPage(family) {
  const sections = byFunction(family).map(({ name, aliases, overloads }) => {
    const others = aliases.length > 0 ? [`Also called ${aliases.map(code).join(' and ')}.`] : [];
    const texts = groups(overloads).map(groupText);
    return [`## ${name}`, ...others, ...texts, ...errorsOf(overloads)].join('\n\n');
  });
  return page({ title: family.title, source: SOURCE, blocks: sections });
}

/** All errors of a function, as many of them are those of several overloads. */
function errorsOf(overloads) {
  const errors = new Set(overloads.flatMap((overload) => overload.errors));
  return errors.size > 0 ? [`Errors: ${[...errors].map(code).join(', ')}`] : [];
}

/** Groups the overloads that share a description. */
function groups(overloads) {
  const found = new Map();
  for (const overload of overloads) {
    const { doc, nulls } = overload;
    const key = JSON.stringify([doc, nulls, isByArguments(overload)]);
    const same = found.get(key) ?? [];
    same.push(overload);
    found.set(key, same);
  }
  return [...found.values()];
}

function groupText(overloads) {
  const [first] = overloads;
  const signatures = united(overloads.map(({ name, signature }) => spelled(name, signature)));
  const examples = new Set(overloads.flatMap(({ example }) => example ?? []));
  const notes = [
    ...[...examples].map((example) => `* ${code(example)}`),
    ...nullNote(first),
    ...(isByArguments(first) ? ['* Result: its type follows from the arguments.'] : []),
    ...(first.volatility === 'volatile' ? ['* May give another result each time.'] : []),
  ];
  const blocks = [`\`\`\`text\n${signatures.join('\n')}\n\`\`\``, first.doc];
  return [...blocks, ...(notes.length > 0 ? [notes.join('\n')] : [])].join('\n\n');
}

/** Merges signatures that differ only in one single-word type: `year(timestamp|date)`. */
function united(signatures) {
  const found = [];
  for (const signature of signatures) {
    const types = signature.split(/\b/);
    const same = found.some((earlier) => unite(earlier, types));
    if (!same) found.push({ types, place: undefined });
  }
  return found.map(({ types }) => types.join(''));
}

function unite(earlier, types) {
  if (earlier.types.length !== types.length) return false;
  const places = types.flatMap((type, index) => (type === earlier.types[index] ? [] : [index]));
  const [place] = places;
  const isWhole = /[(,] ?$/.test(types[place - 1]) && /^[),]/.test(types[place + 1]);
  if (places.length !== 1 || !isWhole || (earlier.place ?? place) !== place) return false;
  earlier.types[place] += `|${types[place]}`;
  earlier.place = place;
  return true;
}

/** `<T orderable>(array(T)) -> T` of `f` is `f(array(T)) -> T   for any orderable T`. */
function spelled(name, signature) {
  const generic = /^<([^>]*)>/.exec(signature);
  if (generic === null) return `${name}${signature}`;
  const variables = generic[1].split(', ').map((text) => text.split(' ').reverse().join(' '));
  return `${name}${signature.slice(generic[0].length)}   for any ${variables.join(', ')}`;
}

function nullNote({ kind, nulls, parameters }) {
  const isOwn = kind === 'scalar' && parameters.length > 0 && nulls !== 'propagate';
  return isOwn ? ['* Takes NULL.'] : [];
}

function isByArguments({ result }) {
  return typeof result === 'function';
}

function isNotYet({ lower }) {
  return lower.kind === 'not-yet';
}

function anchor(name) {
  return name.toLowerCase();
}
