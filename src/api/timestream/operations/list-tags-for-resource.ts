/**
 * ListTagsForResource, for both the write and the query API. Only the query API paginates, and its
 * pages exceed the maximum number of tags per resource, so one response serves both.
 */
import { arnResource } from '../../../base/caller.ts';
import { TAGS_PAGE_MAX } from '../../../base/limits/catalog.ts';
import { stringifyExact } from '../../../http/json.ts';
import type { Handler, Needs } from '../operation.ts';
import { pageRequest } from '../shapes/names.ts';
import { integer, readRequest, text } from '../shapes/shape.ts';
import { RESOURCE_ARN, renderTags } from '../shapes/tag.ts';

const REQUEST = {
  ResourceARN: RESOURCE_ARN,
  NextToken: text(),
  MaxResults: integer({ min: 1, max: TAGS_PAGE_MAX }),
};

export function listTagsForResource({ catalog }: Needs<'catalog'>): Handler {
  return async (body, { accountId, caller }) => {
    const { ResourceARN, ...members } = readRequest(body, REQUEST);
    caller.require('timestream:ListTagsForResource', arnResource(ResourceARN));
    const page = catalog.forAccount(accountId).listTags(ResourceARN, pageRequest(members));
    return stringifyExact({ Tags: renderTags(page.items), NextToken: page.token });
  };
}
