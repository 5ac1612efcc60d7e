/**
 * `npm run build`: puts the program into dist/, as a few files for each of its threads, which
 * contain the packages that it uses. Hundreds of small files would cost each start some seconds of
 * CPU, and packages that were installed beside the program would take ten times as much space.
 * Types are checked elsewhere (`npm run check`); only those of the module for test suites are
 * written here.
 */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'rolldown';
import ts from 'typescript';
import { buildConsole } from './build-console.mjs';
import { bundledPackages } from './bundled-packages.mjs';
import { noticesOf } from './notices.mjs';
import { sbomOf } from './sbom.mjs';

const root = fileURLToPath(new URL('..', import.meta.url));
const folder = join(root, 'dist');

// A file that was renamed or removed must not stay in the output.
rmSync(folder, { recursive: true, force: true });
const { output } = await build({
  cwd: root,
  // The entries are the program, the files that it starts as threads, and the module for test
  // suites.
  input: {
    main: 'src/main.ts',
    'parse-thread': 'src/cli/transfer/parse-thread.ts',
    'query-thread': 'src/query/execute/run/query-thread.ts',
    'request-thread': 'src/server/request-threads/request-thread.ts',
    'load-thread': 'src/maintenance/seal/load-thread.ts',
    'seal-thread': 'src/maintenance/seal/seal-thread.ts',
    testing: 'src/testing.ts',
  },
  platform: 'node',
  // DuckDB is machine code of 70 MB, which npm chooses for each machine.
  external: [/^node:/, /^@duckdb\//],
  // No file of this project has an effect by being imported alone; packages declare this
  // themselves.
  treeshake: { moduleSideEffects: [{ test: /^(?!.*node_modules)/, sideEffects: false }] },
  output: { dir: folder, chunkFileNames: '[name].js', sourcemap: true },
});
const forBrowsers = await buildConsole(root, join(folder, 'console'));
const bundled = bundledPackages([...output, ...forBrowsers]);
const manifestIn = (...path) =>
  JSON.parse(readFileSync(join(root, ...path, 'package.json'), 'utf8'));
const manifest = manifestIn();
const shipped = [
  ...bundled.map((each) => each.manifest),
  ...Object.keys(manifest.dependencies).map((name) => manifestIn('node_modules', name)),
];
writeFileSync(join(folder, 'third-party-notices.txt'), noticesOf(bundled));
writeFileSync(join(folder, 'sbom.cdx.json'), JSON.stringify(sbomOf(manifest, shipped), null, 2));
const library = readFileSync(join(root, 'src', 'testing.ts'), 'utf8');
const { outputText: types } = ts.transpileDeclaration(library, { fileName: 'testing.ts' });
writeFileSync(join(folder, 'testing.d.ts'), types);
// This file comes last, because it tells bin/build-clone.cjs that the build is complete.
writeFileSync(join(folder, '.tessera-version'), manifest.version);
