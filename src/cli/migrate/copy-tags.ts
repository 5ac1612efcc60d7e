/**
 * Copies the tags of a database or a table. That happens before it gets rows, because a policy may
 * deny access by a tag.
 */
import { ListTagsForResourceCommand, TagResourceCommand } from '@aws-sdk/client-timestream-write';
import type { Side, Sides } from './sides.ts';

/** Returns the number of tags. */
export async function copyTags(
  { source, target }: Sides,
  arnOn: (side: Side) => Promise<string | undefined>,
): Promise<number> {
  const listing = new ListTagsForResourceCommand({ ResourceARN: await arnOn(source) });
  const { Tags = [] } = await source.write.send(listing);
  if (Tags.length > 0)
    await target.write.send(new TagResourceCommand({ ResourceARN: await arnOn(target), Tags }));
  return Tags.length;
}
