/** `tessera give`: hands a database over to another account of the server. */
import { callOperation } from './call-operation.ts';
import { findServer, printTarget, writeClient } from './client.ts';
import { exitWith } from './exit.ts';
import { explainFailure } from './explain-failure.ts';
import type { EndpointFlags } from './flags.ts';

export async function giveDatabase(
  DatabaseName: string,
  AccountId: string,
  flags: EndpointFlags,
): Promise<void> {
  const server = findServer(flags, 'WRITE');
  const client = writeClient(server);
  try {
    printTarget(server);
    const body = Buffer.from(JSON.stringify({ DatabaseName, AccountId }));
    await callOperation(client, 'GiveDatabase', body);
    process.stdout.write(`${DatabaseName} belongs to account ${AccountId} now\n`);
  } catch (error) {
    exitWith(explainFailure(error, server));
  }
}
