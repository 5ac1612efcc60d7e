/**
 * Warns about an end-of-life Node.js version. Versions that are too old to run the program are
 * rejected earlier (bin/node-version.cjs).
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PROGRAM_DIRECTORY } from './program-directory.ts';

export interface NodeVersions {
  /** The oldest version with which the program runs. */
  readonly oldest: string;
  /** The recommended version. */
  readonly madeFor: string;
  /** The last day on which each version with long-term support gets fixes. */
  readonly fixedUntil: Readonly<Record<string, string>>;
}

export function nodeVersions(): NodeVersions {
  const file = join(PROGRAM_DIRECTORY, 'bin', 'node-versions.json');
  return JSON.parse(readFileSync(file, 'utf8')) as NodeVersions;
}

/** Returns a sentence if this version of Node has no support on this day. */
export function nodeWarning(version: string, now: Date): string | undefined {
  const { madeFor, fixedUntil } = nodeVersions();
  const major = /\d+/.exec(version)?.[0] ?? '';
  const until = fixedUntil[major];
  const advice = `Tessera is made for Node ${madeFor}: install that, and start it again`;
  if (until !== undefined) {
    const isOver = now.toISOString().slice(0, 10) > until;
    return isOver ? `Node ${version} gets no fixes since ${until}; ${advice}` : undefined;
  }
  // Odd versions end after some months. Even ones that are not listed are newer than this program.
  const isOdd = Number(major) % 2 === 1;
  return isOdd ? `Node ${version} has no long-term support; ${advice}` : undefined;
}
