/** TagResource, for both the write and the query API: adds tags or overwrites their values. */
import { arnResource } from '../../../base/caller.ts';
import type { Handler, Needs } from '../operation.ts';
import { readRequest, required } from '../shapes/shape.ts';
import { RESOURCE_ARN, TAGS, tagsFrom } from '../shapes/tag.ts';

const REQUEST = { ResourceARN: RESOURCE_ARN, Tags: required(TAGS) };

export function tagResource({ catalog }: Needs<'catalog'>): Handler {
  return async (body, { accountId, caller }) => {
    const { ResourceARN, Tags } = readRequest(body, REQUEST);
    const tags = tagsFrom(Tags);
    caller.require('timestream:TagResource', arnResource(ResourceARN), { tags });
    await catalog.forAccount(accountId).tagResource(ResourceARN, tags);
    return '{}';
  };
}
