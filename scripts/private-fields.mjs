/**
 * Checks that the traits of a table and the state of a materialized view are read only in the
 * directories that own them. All other code calls functions of these directories, so that a new
 * kind of table or view does not have to be taught to every part of the program.
 *
 * The check goes by names. It reports `a.traits`, `a['traits']`, `'traits' in a` and every form of
 * destructuring. Declaring or setting such a field is allowed everywhere.
 *
 *     node scripts/private-fields.mjs [ROOT]
 */
import { readdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, sep } from 'node:path';

// Importing the compiler as an ES module takes several times as long.
const ts = createRequire(import.meta.url)('typescript');

/** The log may read all fields, because it knows their stored form. */
const KINDS = { advice: 'ask schema.kind', readers: ['src/catalog/kinds/', 'src/catalog/log/'] };
const VIEWS = {
  advice: 'call a function of src/catalog/views',
  readers: ['src/catalog/views/', 'src/views/', 'src/catalog/log/'],
};

const FIELDS = new Map([
  ['traits', KINDS],
  ['Traits', KINDS],
  ['materialization', VIEWS],
  ['dependents', VIEWS],
]);

const ANY_FIELD = new RegExp(`\\b(${[...FIELDS.keys()].join('|')})\\b`);

/** Returns the node that names the field which this node reads, if it reads one. */
function fieldReadBy(node) {
  if (ts.isPropertyAccessExpression(node)) return node.name;
  if (ts.isElementAccessExpression(node)) return literalIn(node.argumentExpression);
  if (ts.isBinaryExpression(node) && node.operatorToken.kind === ts.SyntaxKind.InKeyword)
    return literalIn(node.left);
  const isDestructured = ts.isBindingElement(node)
    ? ts.isObjectBindingPattern(node.parent) && !node.dotDotDotToken
    : ts.isObjectLiteralElement(node) && isAssigned(node.parent);
  const name = isDestructured ? (node.propertyName ?? node.name) : undefined;
  return name && ts.isComputedPropertyName(name) ? literalIn(name.expression) : name;
}

function literalIn(expression) {
  return ts.isStringLiteralLike(expression) ? expression : undefined;
}

/** Whether a literal is a pattern, as in `({ a } = b)`, which has the syntax of a value. */
function isAssigned(node) {
  const { parent } = node;
  if (ts.isBinaryExpression(parent))
    return parent.left === node && parent.operatorToken.kind === ts.SyntaxKind.EqualsToken;
  if (ts.isForOfStatement(parent)) return parent.initializer === node;
  if (ts.isPropertyAssignment(parent)) return isAssigned(parent.parent);
  return ts.isArrayLiteralExpression(parent) && isAssigned(parent);
}

function violationsIn(path, text) {
  if (!ANY_FIELD.test(text)) return [];
  const file = ts.createSourceFile(path, text, ts.ScriptTarget.Latest, true);
  const found = [];
  const visit = (node) => {
    const name = fieldReadBy(node);
    const field = FIELDS.get(name?.text);
    if (field && !field.readers.some((directory) => path.startsWith(directory))) {
      const { line } = file.getLineAndCharacterOfPosition(name.getStart());
      found.push(`${path}:${line + 1} reads '${name.text}': ${field.advice} instead`);
    }
    ts.forEachChild(node, visit);
  };
  visit(file);
  return found;
}

const [root = join(import.meta.dirname, '..')] = process.argv.slice(2);
const paths = readdirSync(join(root, 'src'), { recursive: true })
  .map((name) => `src/${name.replaceAll(sep, '/')}`)
  .filter((path) => path.endsWith('.ts') && !/\.(test|bench)\.ts$/.test(path));
const violations = paths.flatMap((path) =>
  violationsIn(path, readFileSync(join(root, path), 'utf8')),
);
for (const violation of violations) console.log(violation);
console.log(`private fields: ${paths.length} modules read, ${violations.length} violations`);
process.exitCode = violations.length > 0 || paths.length === 0 ? 1 : 0;
