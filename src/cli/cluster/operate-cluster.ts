/** `tessera cluster add-shards` and `forget`, which change a running cluster through its API. */
import { callOperation } from '../call-operation.ts';
import { findServer, printTarget, writeClient } from '../client.ts';
import { CommandError, EXIT, exitWith } from '../exit.ts';
import { explainFailure } from '../explain-failure.ts';
import type { AddShardsFlags, EndpointFlags } from '../flags.ts';

export async function addShards(flags: AddShardsFlags): Promise<void> {
  if (!/^[1-9]\d{0,8}$/.test(flags.total)) {
    exitWith(
      new CommandError(EXIT.usage, `total is '${flags.total}'; expected a number of shards`),
    );
  }
  const request = { ShardCount: Number(flags.total) };
  const { ShardCount } = await call<typeof request>(flags, 'UpdateShardCount', request);
  process.stdout.write(`The cluster has ${ShardCount} shards.\n`);
}

export async function forgetMember(Name: string, flags: EndpointFlags): Promise<void> {
  const { WasKnown } = await call<{ readonly WasKnown: boolean }>(flags, 'ForgetMember', { Name });
  if (!WasKnown)
    exitWith(
      new CommandError(EXIT.failed, `no member knows ${Name}; SHOW MEMBERS lists the names`),
    );
  process.stdout.write(`The cluster has forgotten ${Name}.\n`);
}

async function call<Response>(flags: EndpointFlags, operation: string, request: object) {
  const server = findServer(flags, 'WRITE');
  try {
    printTarget(server);
    const body = Buffer.from(JSON.stringify(request));
    return (await callOperation(writeClient(server), operation, body)) as Response;
  } catch (error) {
    return exitWith(explainFailure(error, server));
  }
}
