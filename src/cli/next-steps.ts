/**
 * The last line of the startup banner. It names the working directory, because commands in another
 * terminal find the server through the data directory under it.
 */
import { OWN_COMMAND } from '../host/process/own-command.ts';

export const NEXT_STEPS = `  Then, in ${process.cwd()}:  ${OWN_COMMAND} demo    ${OWN_COMMAND} query "SHOW DATABASES"`;
