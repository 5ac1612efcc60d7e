/**
 * The output of `tessera inspect`. Each item is printed as text or, with --json, as one JSON line.
 * Items go to stdout and remarks to stderr.
 */

import { MetadataDamaged, UnknownRecord } from '../../substrate/metadata/api.ts';
import { LogCorruption, LogTooNew, LogTrimmed } from '../../substrate/wal/api.ts';
import { CommandError, EXIT, exitWith } from '../exit.ts';
import type { InspectFlags } from '../flags.ts';
import { writeOut } from '../write-out.ts';

export interface Item {
  /** The text for people, without a line feed at its end. */
  readonly text: string;
  readonly json: { readonly kind: string; readonly [member: string]: unknown };
}

/** Runs an inspection, and exits with a one-line message if it fails. */
export async function report(flags: InspectFlags, inspect: () => AsyncIterable<Item>) {
  try {
    for await (const { text, json } of inspect()) {
      await writeOut(`${flags.json ? JSON.stringify(json) : text}\n`);
    }
  } catch (error) {
    exitWith(explain(error));
  }
}

export function remark(text: string): void {
  process.stderr.write(`${text}\n`);
}

/** Converts an error about the data directory to a CommandError. Internal errors are rethrown. */
export function explain(error: unknown): CommandError {
  if (error instanceof CommandError) return error;
  const damage =
    error instanceof LogCorruption ||
    error instanceof LogTooNew ||
    error instanceof LogTrimmed ||
    error instanceof MetadataDamaged ||
    error instanceof UnknownRecord;
  // Errors of the operating system, such as EACCES and EIO, name the file and the reason.
  const isSystemError = error instanceof Error && 'syscall' in error;
  if (damage || isSystemError) return new CommandError(EXIT.failed, error.message);
  throw error;
}
