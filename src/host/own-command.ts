/**
 * What to type to run this program once more, from where its user stands, for messages that suggest
 * a command:
 *
 *   npx tessera                      in a checkout
 *   npx tessera-db                   in a project that depends on it
 *   tessera                          where it is installed globally
 *   /opt/tessera/bin/tessera.cjs     anywhere else
 *
 * Outside a checkout `npx tessera` can mean another package, which has that name on npm. So can `npx
 * tessera-db` outside of the project, where npx would fetch what has the name.
 */
import { dirname, join, relative, sep } from 'node:path';
import { PROGRAM_DIRECTORY } from './program-directory.ts';

export interface Place {
  readonly programDir: string;
  /** The file that Node was told to run, which for a global program is a link. */
  readonly called: string;
  readonly workingDir: string;
}

export function commandFor({ programDir, called, workingDir }: Place): string {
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

/** For a shell, to which spaces and some other characters have a meaning. */
function quoted(path: string): string {
  return /^[\w/.:\\-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`;
}

export const OWN_COMMAND = commandFor({
  programDir: PROGRAM_DIRECTORY,
  called: process.argv[1] ?? '',
  workingDir: process.cwd(),
});
