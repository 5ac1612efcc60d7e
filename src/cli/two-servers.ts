/**
 * Finds the servers of a command that talks to two: the source, which is usually Amazon Timestream,
 * and the target. The AWS variables and profiles hold the key of the source. If the target needs
 * another one, it is in TESSERA_ACCESS_KEY and TESSERA_SECRET_KEY.
 */
import { environmentName } from '../host/config/options.ts';
import {
  addressOf,
  findServer,
  REAL_SERVICE,
  type ServerAddress,
  variableNaming,
} from './client.ts';
import { CommandError, EXIT } from './exit.ts';
import type { EndpointFlags } from './flags.ts';

/** Throws a usage error if both are the same server, because a comparison would prove nothing. */
export function twoServers(
  flags: EndpointFlags & { readonly source: string },
  api: 'QUERY' | 'WRITE',
): { readonly source: ServerAddress; readonly target: ServerAddress } {
  const source = {
    ...findServer({ ...flags, endpoint: flags.source }, api),
    urlSource: '--source',
  };
  const target = { ...findServer(flags, api), isTarget: true, key: keyOfTarget() } as const;
  const variable = source.url === REAL_SERVICE && variableNaming(target);
  if (variable) {
    const cause = `${variable} sends the requests for AWS to the server that is to get the rows`;
    throw new CommandError(EXIT.usage, `${cause}; use a shell without \`tessera env\``);
  }
  // The same address is allowed if the target has its own key, which may be of another account.
  if (addressOf(source.url) === addressOf(target.url) && target.key === undefined) {
    const advice = 'name the other one with --source or --endpoint';
    throw new CommandError(EXIT.usage, `both sides are ${source.url}; ${advice}`);
  }
  return { source, target };
}

function keyOfTarget(): ServerAddress['key'] {
  const names = [environmentName('access-key'), environmentName('secret-key')];
  const [accessKeyId, secretAccessKey] = names.map((name) => process.env[name] || undefined);
  if (accessKeyId && secretAccessKey) return { accessKeyId, secretAccessKey };
  if (!accessKeyId && !secretAccessKey) return undefined;
  throw new CommandError(EXIT.usage, `set both ${names.join(' and ')}, or neither`);
}
