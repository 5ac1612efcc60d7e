/**
 * `npm run wasm`: compiles each WebAssembly text file in src/ to a module beside it that has the
 * bytes. Those modules are committed, so that the sources run without a build. With `--check`, it
 * only fails if one is out of date.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import loadWabt from 'wabt';

const sources = join(import.meta.dirname, '..', 'src');
const wabt = await loadWabt();

for (const name of readdirSync(sources, { recursive: true })) {
  if (!name.endsWith('.wat')) continue;
  const module = wabt.parseWat(name, readFileSync(join(sources, name), 'utf8'));
  module.validate();
  const lines = Buffer.from(module.toBinary({}).buffer)
    .toString('base64')
    .match(/.{1,96}/g);
  const text =
    `/** The bytes of ${basename(name)} in base64. \`npm run wasm\` generates this file. */\n` +
    `export const WASM = \`\n${lines.join('\n')}\`;\n`;
  const target = join(sources, name.replace(/wat$/, 'generated.ts'));
  if (!process.argv.includes('--check')) writeFileSync(target, text);
  else if (readFileSync(target, 'utf8') !== text) {
    console.error(`${target} is out of date. Run npm run wasm.`);
    process.exitCode = 1;
  }
}
