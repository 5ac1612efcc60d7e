/**
 * Handles a completion request from one of the shell scripts (scripts.ts):
 *
 *   tessera __complete bash LINE REPLACED            as bash-line.ts explains it
 *   tessera __complete zsh|fish tessera WORD… WORD   without quotes; the last is at the cursor
 *
 * The first output line says whether paths complete too: `files`, `folders` or `none`. Each further
 * line is a candidate in the shell's format.
 */
import type { Command } from 'commander';
import { writeOut } from '../write-out.ts';
import { readLine, repliesFor } from './bash-line.ts';
import { type Candidate, candidatesFor } from './candidates.ts';
import type { Shell } from './scripts.ts';

export async function printCompletions(program: Command, args: readonly string[]): Promise<void> {
  const [shell = '', ...typed] = args;
  const [line = '', replaced = ''] = typed;
  const words = shell === 'bash' ? readLine(line).words : typed;
  // Variables can be set in front of the program's name.
  const first = words.findIndex((word) => !/^\w+=/.test(word)) + 1;
  const { prefix, given, names, ...known } = candidatesFor(program, words.slice(first));
  const { fixed = [], paths = 'none' } = known;
  const found = names && (await (await import('./names.ts')).namesFrom(names, given));
  const live: readonly Candidate[] = (found ?? []).map((value) => ({ value }));
  const candidates = [...fixed, ...live].filter(isOneLine);
  const values = candidates.map(({ value }) => prefix + value);
  // Bash completes paths only when there are no replies.
  const isForPaths = paths !== 'none' && replaced === '';
  const formatters: Readonly<Record<string, () => readonly string[]>> = {
    bash: () => (isForPaths ? [] : repliesFor({ line, replaced }, values)),
    zsh: () => candidates.map(zshLine),
    fish: () => candidates.map(({ description = '' }, at) => `${values[at]}\t${description}`),
  } satisfies Record<Shell, unknown>;
  await writeOut(`${[paths, ...(formatters[shell]?.() ?? [])].join('\n')}\n`);
  process.exit();
}

/** Shells cannot show or write other characters in one line, and no name of Timestream has them. */
function isOneLine({ value }: Candidate): boolean {
  return !/\p{Cc}/u.test(value);
}

/** Zsh splits at the first colon, and strips the prefix itself. */
function zshLine({ value, description = '' }: Candidate): string {
  const escaped = value.replaceAll(/[\\:]/g, '\\$&');
  return description === '' ? escaped : `${escaped}:${description}`;
}
