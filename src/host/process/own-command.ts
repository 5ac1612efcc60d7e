/**
 * The command that invokes this program from the user's working directory, for use in hints:
 *
 *   npx tessera                      in a checkout
 *   npx tessera-db                   in a project that depends on it
 *   tessera                          where it is installed globally
 *   /opt/tessera/bin/tessera.cjs     anywhere else
 *
 * Outside a checkout, `npx tessera` could run an unrelated npm package of that name. The same goes
 * for `npx tessera-db` outside the project, where npx would download whichever package has the
 * name.
 */
import { dirname, join, relative, sep } from 'node:path';
import { PROGRAM_DIRECTORY } from './program-directory.ts';

export interface Invocation {
  readonly programDir: string;
  /** The script path passed to Node.js, which is a symlink for a global installation. */
  readonly called: string;
  readonly workingDir: string;
}

export function commandFor({ programDir, called, workingDir }: Invocation): string {
  const isInstalled = isInPackages(programDir);
  if (isInstalled && !isInPackages(called)) return 'tessera';
  const project = isInstalled ? dirname(dirname(programDir)) : programDir;
  const [first] = relative(project, workingDir).split(sep);
  if (first === '..') return quoted(join(programDir, 'bin', 'tessera.cjs'));
  return isInstalled ? 'npx tessera-db' : 'npx tessera';
}

function isInPackages(path: string): boolean {
  return path.split(sep).includes('node_modules');
}

/** Quotes the path for a shell if it contains special characters. */
function quoted(path: string): string {
  return /^[\w/.:\\-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`;
}

export const OWN_COMMAND = commandFor({
  programDir: PROGRAM_DIRECTORY,
  called: process.argv[1] ?? '',
  workingDir: process.cwd(),
});
