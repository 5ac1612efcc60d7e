/** The installation directory, which contains package.json, and dist/ or src/. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

function findPackageRoot(from: string): string {
  return existsSync(join(from, 'package.json')) ? from : findPackageRoot(dirname(from));
}

export const PROGRAM_DIRECTORY = findPackageRoot(import.meta.dirname);

/** Reads a build artifact by its path in dist/. */
export function readBuiltFile(...segments: readonly string[]): Buffer {
  return readFileSync(join(PROGRAM_DIRECTORY, 'dist', ...segments));
}

/** Lists the files in a subdirectory of dist/. */
export function builtFiles(directory: string): readonly string[] {
  return readdirSync(join(PROGRAM_DIRECTORY, 'dist', directory)).sort();
}
