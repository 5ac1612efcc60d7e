/** Reads the server configuration from a command's flags and environment variables. */

import { availableParallelism } from 'node:os';
import { type Config, type ConfigSources, readConfig } from '../host/config/config.ts';
import { ConfigError } from '../host/config/config-error.ts';
import { machineMemory } from '../host/memory/memory-limit.ts';
import { canPostSockets } from '../host/threads/thread-messages.ts';
import { CommandError, EXIT, exitWith } from './exit.ts';

/** Exits with a usage error if a setting is invalid. */
export function checkedConfig(flags: ConfigSources['flags']): Config {
  try {
    return readConfig({
      flags,
      environment: process.env,
      machineBytes: machineMemory(),
      threadCpus: canPostSockets() ? availableParallelism() : 0,
      terminal: process.stderr.isTTY ?? false,
    });
  } catch (error) {
    if (error instanceof ConfigError) exitWith(new CommandError(EXIT.usage, error.message));
    throw error;
  }
}
