/** The version of this build. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PROGRAM_DIRECTORY } from './program-directory.ts';

function readVersion(): string {
  const file = join(PROGRAM_DIRECTORY, 'package.json');
  return (JSON.parse(readFileSync(file, 'utf8')) as { version: string }).version;
}

export const VERSION = readVersion();
