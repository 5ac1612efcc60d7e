/** The flags that select the server a command connects to. */
import { type Command, Option } from 'commander';
import { environmentName } from '../host/config/options.ts';

export function withEndpoint(command: Command): Command {
  return command
    .option('--endpoint <url>', 'server URL [default: the server running on --data]')
    .addOption(dataFlag());
}

export function dataFlag(): Option {
  const text = 'data directory of a local server, used to find its address and access key';
  // The default is only displayed, so that an explicit `--data` can be distinguished from it.
  return new Option('--data <directory>', text).default(undefined, defaultDirectory());
}

/** The data directory to use when `--data` is absent. */
export function defaultDirectory(): string {
  return process.env[environmentName('data')] ?? './tessera-data';
}
