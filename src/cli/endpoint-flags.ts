/** The flags by which commands find a server. */
import { type Command, Option } from 'commander';
import { environmentName } from '../host/config/options.ts';

export function withEndpoint(command: Command): Command {
  return command
    .option('--endpoint <url>', 'server to talk to [default: the one that runs on --data]')
    .addOption(dataFlag());
}

export function dataFlag(): Option {
  const text = 'data folder of a server on this machine: tells its address and access key';
  // The flag has no value of its own, so that a folder that was given can be told from the default.
  return new Option('--data <folder>', text).default(undefined, defaultDirectory());
}

/** The folder of commands that are given none. */
export function defaultDirectory(): string {
  return process.env[environmentName('data')] ?? './tessera-data';
}
