/** UpdateShardCount (not in Timestream): adds shards to a running cluster. */
import { isAdministrator } from '../../../base/caller.ts';
import { ServiceError, validation } from '../../../base/errors.ts';
import type { Handler, Needs } from '../operation.ts';
import { integer, readRequest, required } from '../shapes/shape.ts';

const REQUEST = { ShardCount: required(integer({ min: 1 })) };

export function updateShardCount({
  catalog,
  raiseShardCount,
}: Needs<'catalog' | 'raiseShardCount'>): Handler {
  return async (body, { accountId, caller }) => {
    const { ShardCount } = readRequest(body, REQUEST);
    // Shards are shared by all accounts.
    if (accountId !== catalog.own.accountId || !isAdministrator(caller)) {
      const message = "Only an administrator of the server's own account can add shards.";
      throw new ServiceError('AccessDeniedException', message);
    }
    if (raiseShardCount === undefined) {
      throw validation('Shards can be added only to a cluster, and this is a single server.');
    }
    await raiseShardCount(ShardCount);
    return JSON.stringify({ ShardCount: catalog.state.shards });
  };
}
