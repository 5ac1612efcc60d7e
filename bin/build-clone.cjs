/**
 * Builds a clone of the repository on its first use, and again when its version has changed.
 *
 * `npm install --global .` and `npm install PATH` only link a clone. Before version 12, npm also ran
 * the script `prepare`, which builds it. An installed package has no such script, and is left alone.
 */
const { existsSync, readFileSync } = require('node:fs');
const { join } = require('node:path');

const root = join(__dirname, '..');
const script = join(root, 'scripts', 'prepare.cjs');

/** Returns undefined if the program can be run, and otherwise a message that says what to do. */
exports.buildClone = () => {
  if (!existsSync(script) || isBuilt()) return undefined;
  const how = '`npm ci && npm run build`';
  console.error(`tessera: ${root} has no build of this version; doing the work of ${how} …`);
  // A command's standard output may be read by another program, so the build writes to stderr.
  require('node:child_process').spawnSync(process.execPath, [script], { stdio: ['ignore', 2, 2] });
  return isBuilt() ? undefined : `${root} could not be built. Run ${how} there, and try again.`;
};

function isBuilt() {
  const built = join(root, 'dist', '.tessera-version');
  const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
  return existsSync(built) && readFileSync(built, 'utf8') === version;
}
