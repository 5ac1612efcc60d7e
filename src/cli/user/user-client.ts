/** Manages a server's users through the IAM API. */
import type { IAMClient } from '@aws-sdk/client-iam';
import { findServer, iamClient, printTarget, type ServerAddress } from '../client.ts';
import { CommandError, EXIT, exitWith } from '../exit.ts';
import { explainFailure } from '../explain-failure.ts';
import type { EndpointFlags } from '../flags.ts';

/** Runs an IAM operation, and exits with a one-line message if it fails. */
export async function withUsers(
  flags: EndpointFlags,
  act: (client: IAMClient, server: ServerAddress) => Promise<void>,
): Promise<void> {
  const server = findServer(flags, 'WRITE');
  try {
    if (server.url === 'aws') {
      throw new CommandError(EXIT.usage, 'this manages users of Tessera; for AWS use `aws iam`');
    }
    await act(iamClient(server), server);
  } catch (error) {
    exitWith(explainFailure(error, server));
  }
}

/** Runs a command that changes users, after saying on which server. */
export async function changeUsers(
  flags: EndpointFlags,
  change: (client: IAMClient) => Promise<void>,
): Promise<void> {
  await withUsers(flags, async (client, server) => {
    printTarget(server);
    await change(client);
  });
}
