/**
 * Entry point of the `tessera` command: parses the command line and runs one subcommand.
 *
 * A failed assertion or any other unexpected error is logged and terminates the process, because a
 * server in an unknown state must not continue. A usage error prints only a one-line message.
 */
import { runProgram } from './cli/program.ts';

process.on('unhandledRejection', (reason) => {
  throw reason;
});

await runProgram(process.argv);
