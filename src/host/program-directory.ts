/** The program's folder, which contains package.json, and dist/ or src/. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

function findFolder(from: string): string {
  return existsSync(join(from, 'package.json')) ? from : findFolder(dirname(from));
}

export const PROGRAM_DIRECTORY = findFolder(import.meta.dirname);

/** A file of the built program, named by its place in dist/. */
export function readBuiltFile(...place: readonly string[]): Buffer {
  return readFileSync(join(PROGRAM_DIRECTORY, 'dist', ...place));
}

/** Names of the files in a folder of the built program. */
export function builtFiles(folder: string): readonly string[] {
  return readdirSync(join(PROGRAM_DIRECTORY, 'dist', folder)).sort();
}
