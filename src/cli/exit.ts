/** Stable exit codes, and the error type for failures that are reported as a one-line message. */

import { endProcess } from '../host/process/end-process.ts';

export const EXIT = {
  ok: 0,
  failed: 1,
  usage: 2,
  cannotConnect: 3,
  notBackedUp: 4,
  interrupted: 130,
} as const;

export class CommandError extends Error {
  override readonly name = 'CommandError';
  readonly exitCode: number;

  constructor(exitCode: number, message: string) {
    super(message);
    this.exitCode = exitCode;
  }
}

/** Prints the message on stderr and exits with the error's code. */
export function exitWith(error: CommandError): never {
  process.stderr.write(`tessera: ${error.message}\n`);
  endProcess(error.exitCode);
}
