/**
 * `npm run reference`: writes the generated pages of docs/reference/ from the tables in the sources.
 * A unit test (test/tidy/reference.test.ts) fails if the committed pages are out of date.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'rolldown';
import { referencePages } from './reference/pages.mjs';

const require = createRequire(import.meta.url);
const { prepare, root } = require('./prepare.cjs');

prepare();
/**
 * The program in dist/ consists of a few large files, which do not export the modules' contents.
 */
const modules = join(root, 'dist', 'reference');

async function load(module) {
  const file = join(modules, `${module.replaceAll('/', '-')}.js`);
  await build({
    cwd: root,
    input: join('src', `${module}.ts`),
    platform: 'node',
    external: [/^[^./]/],
    output: { file, codeSplitting: false },
  });
  return import(pathToFileURL(file).href);
}

const pages = await referencePages({
  load,
  readSource: (module) => readFileSync(join(root, 'src', `${module}.ts`), 'utf8'),
});
const folder = join(root, 'docs', 'reference');
for (const [path, text] of pages) {
  const file = join(folder, path);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
}
rmSync(modules, { recursive: true });
console.log(`reference: ${pages.size} pages written to docs/reference`);
