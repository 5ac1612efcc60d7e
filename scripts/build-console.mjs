/**
 * Builds the console into dist/console/: the page, a script, its lazily loaded chunks and a style
 * sheet. All file names except the page's contain a content hash, so that browsers can cache them.
 * They are served by src/api/admin/console-pages.ts.
 */
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'rolldown';

const STYLES = ['base', 'query', 'result', 'chart', 'pages'];
const HASH_LENGTH = 8;

export async function buildConsole(root, folder) {
  const { output } = await build({
    cwd: root,
    input: { console: 'console/main.tsx' },
    platform: 'browser',
    transform: { jsx: { runtime: 'automatic', importSource: 'preact' } },
    // These packages would compile WebAssembly when they are loaded, which the page may not do.
    treeshake: {
      moduleSideEffects: [
        { test: /^(?!.*node_modules)|hyparquet-compressors|hysnappy/, sideEffects: false },
      ],
    },
    output: {
      dir: folder,
      entryFileNames: '[name]-[hash].js',
      chunkFileNames: '[name]-[hash].js',
      minify: true,
    },
  });
  const { fileName: script, imports } = output.find(({ isEntry }) => isEntry);
  // Without them the browser would ask for these parts only when it has read the script.
  const parts = imports.map((name) => `<link rel="modulepreload" href="console/${name}" />`);
  const page = readFileSync(join(root, 'console', 'console.html'), 'utf8')
    .replace('console.js', script)
    .replace('console.css', writeStyle(root, folder))
    .replace('</head>', `${parts.join('')}</head>`);
  writeFileSync(join(folder, 'console.html'), page);
  return output;
}

/** Returns the name of the style sheet. */
function writeStyle(root, folder) {
  const own = STYLES.map((name) => join(root, 'console', 'style', `${name}.css`));
  const files = [join(root, 'node_modules', 'uplot', 'dist', 'uPlot.min.css'), ...own];
  const style = files.map((file) => readFileSync(file, 'utf8')).join('\n');
  const hash = createHash('sha256').update(style).digest('hex').slice(0, HASH_LENGTH);
  writeFileSync(join(folder, `console-${hash}.css`), style);
  return `console-${hash}.css`;
}
