/** `tessera cluster add-shards`: raises the number of shards of a running cluster. */
import { callOperation } from '../call-operation.ts';
import { findServer, printTarget, writeClient } from '../client.ts';
import { CommandError, EXIT, exitWith } from '../exit.ts';
import { explainFailure } from '../explain-failure.ts';
import type { AddShardsFlags } from '../flags.ts';

export async function addShards(flags: AddShardsFlags): Promise<void> {
  if (!/^[1-9]\d{0,8}$/.test(flags.total)) {
    exitWith(
      new CommandError(EXIT.usage, `total is '${flags.total}'; expected a number of shards`),
    );
  }
  const server = findServer(flags, 'WRITE');
  try {
    printTarget(server);
    const request = Buffer.from(JSON.stringify({ ShardCount: Number(flags.total) }));
    const response = await callOperation(writeClient(server), 'UpdateShardCount', request);
    const { ShardCount } = response as { readonly ShardCount: number };
    process.stdout.write(`The cluster has ${ShardCount} shards.\n`);
  } catch (error) {
    exitWith(explainFailure(error, server));
  }
}
