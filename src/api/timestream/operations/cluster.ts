/** The operations that change a running cluster. Timestream has neither. */
import { isAdministrator } from '../../../base/caller.ts';
import { ServiceError, validation } from '../../../base/errors.ts';
import type { Catalog } from '../../../catalog/api.ts';
import type { Handler, Needs } from '../operation.ts';
import { integer, readRequest, required, text } from '../shapes/shape.ts';

const SHARD_COUNT = { ShardCount: required(integer({ min: 1 })) };
const MEMBER = { Name: required(text({ min: 1, max: 256 })) };

export function updateShardCount({
  catalog,
  raiseShardCount,
}: Needs<'catalog' | 'raiseShardCount'>): Handler {
  return async (body, call) => {
    const { ShardCount } = readRequest(body, SHARD_COUNT);
    requireOperator(catalog, call, 'add shards');
    if (raiseShardCount === undefined) {
      throw validation('Shards can be added only to a cluster, and this is a single server.');
    }
    await raiseShardCount(ShardCount);
    return JSON.stringify({ ShardCount: catalog.state.shards });
  };
}

export function forgetMember({
  catalog,
  forgetMember: forget,
}: Needs<'catalog' | 'forgetMember'>): Handler {
  return async (body, call) => {
    const { Name } = readRequest(body, MEMBER);
    requireOperator(catalog, call, 'forget members');
    if (forget === undefined) throw validation('This is a single server, which has no members.');
    return JSON.stringify({ WasKnown: await forget(Name) });
  };
}

/** The cluster is shared by all accounts. */
function requireOperator(
  catalog: Catalog,
  { accountId, caller }: Parameters<Handler>[1],
  action: string,
): void {
  if (accountId === catalog.own.accountId && isAdministrator(caller)) return;
  const message = `Only an administrator of the server's own account can ${action}.`;
  throw new ServiceError('AccessDeniedException', message);
}
