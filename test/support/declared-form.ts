/**
 * Prints the declarations of types, and of everything they reference in `src`, without comments. A
 * test can use this to detect a change in a message format.
 */
import { join } from 'node:path';
import ts from 'typescript';

const SOURCES = join(import.meta.dirname, '..', '..', 'src');
const OPTIONS: ts.CompilerOptions = {
  module: ts.ModuleKind.NodeNext,
  moduleResolution: ts.ModuleResolutionKind.NodeNext,
  target: ts.ScriptTarget.ES2023,
  allowImportingTsExtensions: true,
  noEmit: true,
  // Types of the language are the same everywhere.
  noLib: true,
  types: [],
};

/** `names` are types and functions exported by `file`, whose path is relative to `src`. */
export function declaredForm(file: string, names: readonly string[]): string {
  const path = join(SOURCES, file);
  const program = ts.createProgram([path], OPTIONS, sourcesOnly());
  const checker = program.getTypeChecker();
  const module = program.getSourceFile(path);
  const exported = checker.getExportsOfModule(checker.getSymbolAtLocation(module!)!);
  const found = new Map<ts.Declaration, string>();
  const printer = ts.createPrinter({ removeComments: true });
  const visit = (node: ts.Node): void => {
    if (ts.isIdentifier(node)) add(checker.getSymbolAtLocation(node));
    ts.forEachChild(node, visit);
  };
  const add = (named: ts.Symbol | undefined): void => {
    const isAlias = named !== undefined && (named.flags & ts.SymbolFlags.Alias) !== 0;
    const symbol = isAlias ? checker.getAliasedSymbol(named) : named;
    for (const declaration of symbol?.declarations ?? []) {
      const source = declaration.getSourceFile();
      if (found.has(declaration) || !isForm(declaration)) continue;
      found.set(declaration, printer.printNode(ts.EmitHint.Unspecified, declaration, source));
      ts.forEachChild(declaration, visit);
    }
  };
  for (const { name, declarations = [] } of exported) {
    if (names.includes(name)) declarations.forEach(visit);
  }
  return [...found.values()].sort().join('\n');
}

/** Resolves no packages, whose types take longer to load than all the sources. */
function sourcesOnly(): ts.CompilerHost {
  const host = ts.createCompilerHost(OPTIONS);
  host.resolveModuleNameLiterals = (names, from) =>
    names.map(({ text }) =>
      text.startsWith('.')
        ? ts.resolveModuleName(text, from, OPTIONS, host)
        : { resolvedModule: undefined },
    );
  return host;
}

/** Constants count as well, because types may be made of their values. */
function isForm(node: ts.Declaration): boolean {
  const isType = ts.isInterfaceDeclaration(node) || ts.isTypeAliasDeclaration(node);
  const isConstant =
    ts.isVariableDeclaration(node) && node.parent.parent.parent === node.getSourceFile();
  return (isType || isConstant) && node.getSourceFile().fileName.startsWith(SOURCES);
}
