/** UntagResource, for both the write and the query API. Unknown keys are ignored. */
import { arnResource } from '../../../base/caller.ts';
import type { Handler, Needs } from '../operation.ts';
import { readRequest, required } from '../shapes/shape.ts';
import { RESOURCE_ARN, TAG_KEYS } from '../shapes/tag.ts';

const REQUEST = { ResourceARN: RESOURCE_ARN, TagKeys: required(TAG_KEYS) };

export function untagResource({ catalog }: Needs<'catalog'>): Handler {
  return async (body, { accountId, caller }) => {
    const { ResourceARN, TagKeys } = readRequest(body, REQUEST);
    const requested = { tagKeys: TagKeys };
    caller.require('timestream:UntagResource', arnResource(ResourceARN), requested);
    await catalog.forAccount(accountId).untagResource(ResourceARN, TagKeys);
    return '{}';
  };
}
