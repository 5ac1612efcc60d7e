/**
 * Pins the names in types that are serialised as they are, to disk or to other processes. Renaming
 * a property of such a type compiles and passes every other test, but breaks stored data or a
 * rolling upgrade. A type opts in with the comment `// @format <name>`.
 *
 * Adding a name is usually compatible: update the golden file with `vitest run -u`. Removing one
 * needs a new format version.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { expect, test } from 'vitest';

const SOURCES = join(import.meta.dirname, '..', '..', 'src');
const TAG = /^\/\/ @format ([\w-]+)$/m;

/** Returns the property names and the string literals that can occur in a value of the type. */
function namesIn(checker: ts.TypeChecker, root: ts.Type): readonly string[] {
  const names = new Set<string>();
  const types = new Set([root]);
  // A set also iterates over the elements that are added meanwhile.
  for (const type of types) {
    if (type.isStringLiteral()) names.add(`'${type.value}'`);
    if (type.isUnionOrIntersection()) for (const member of type.types) types.add(member);
    if (!(type.flags & ts.TypeFlags.Object)) continue;
    for (const argument of checker.getTypeArguments(type as ts.TypeReference)) types.add(argument);
    for (const index of checker.getIndexInfosOfType(type)) types.add(index.type);
    if (checker.isArrayLikeType(type)) continue;
    for (const property of checker.getPropertiesOfType(type)) {
      const file = property.declarations?.[0]?.getSourceFile().fileName ?? SOURCES;
      if (!file.startsWith(SOURCES) || property.name.startsWith('__')) continue;
      names.add(property.name);
      types.add(checker.getTypeOfSymbol(property));
    }
  }
  return [...names].sort();
}

test('stored and transmitted types have the names that other releases expect', async () => {
  const files = readdirSync(SOURCES, { recursive: true })
    .map((name) => join(SOURCES, String(name)))
    .filter((path) => path.endsWith('.ts') && TAG.test(readFileSync(path, 'utf8')));
  const program = ts.createProgram(files, {
    target: ts.ScriptTarget.ES2023,
    module: ts.ModuleKind.NodeNext,
    allowImportingTsExtensions: true,
    strict: true,
    types: [],
  });
  const checker = program.getTypeChecker();
  const lines = files.flatMap((path) =>
    program.getSourceFile(path)!.statements.flatMap((statement) => {
      const format = TAG.exec(statement.getFullText())?.[1];
      if (format === undefined) return [];
      const type = checker.getTypeAtLocation((statement as ts.InterfaceDeclaration).name);
      return namesIn(checker, type).map((name) => `${format} ${name}\n`);
    }),
  );
  await expect(lines.sort().join('')).toMatchFileSnapshot('formats.txt');
});
