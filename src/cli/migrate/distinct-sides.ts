/**
 * Refuses a migration that would compare a server with itself, and so find every table equal.
 *
 * The addresses cannot decide this. A server can have several, and an AWS profile can redirect the
 * Write API or the Query API alone. Equal creation times of a database prove nothing either: a
 * server that was restored from a backup has those of the original. If there is any doubt, a
 * database of the target therefore gets a tag for a moment, and each of the other connections is
 * asked whether it sees that tag.
 */
import * as queries from '@aws-sdk/client-timestream-query';
import {
  ListTagsForResourceCommand,
  ResourceNotFoundException,
  TagResourceCommand,
  UntagResourceCommand,
} from '@aws-sdk/client-timestream-write';
import { CommandError, EXIT } from '../exit.ts';
import { describeDatabase } from './copy-database.ts';
import type { Side, Sides } from './sides.ts';

const ADVICE = 'Check --source, --endpoint, and the endpoints in AWS variables and profiles.';

/** `name` is a database of the source. Throws a usage error. */
export async function requireDistinctSides(name: string, { source, target }: Sides): Promise<void> {
  const here = await describeDatabase(target, name).catch((error: unknown) => {
    if (!(error instanceof ResourceNotFoundException)) throw error;
  });
  // A real run has created the database by now. A dry run may have none to tag, and skips the check.
  if (here === undefined) return;
  const there = await describeDatabase(source, name);
  const isAlike = there.CreationTime?.getTime() === here.CreationTime?.getTime();
  const knowsTarget = (await tagsByQueryApi(source, here.Arn)) !== undefined;
  if (!isAlike && !knowsTarget && target.hasOneAddress) return;

  // The key is unique, so that a concurrent migration neither overwrites nor removes the tag.
  const Key = `tessera:probe:${crypto.randomUUID()}`;
  const hasProbe = (tags: readonly queries.Tag[] = []) => tags.some((tag) => tag.Key === Key);
  const refusal = (cause: string) => new CommandError(EXIT.usage, `${cause}. ${ADVICE}`);
  await target.write.send(
    new TagResourceCommand({ ResourceARN: here.Arn, Tags: [{ Key, Value: 'true' }] }),
  );
  try {
    if (isAlike && hasProbe(await tagsByWriteApi(source, there.Arn)))
      throw refusal('both sides are the same server and account');
    if (knowsTarget && hasProbe(await tagsByQueryApi(source, here.Arn)))
      throw refusal("the source's queries go to the target");
    if (!target.hasOneAddress && !hasProbe(await tagsByQueryApi(target, here.Arn)))
      throw refusal("the target's queries and writes go to different servers");
  } finally {
    await target.write.send(new UntagResourceCommand({ ResourceARN: here.Arn, TagKeys: [Key] }));
  }
}

async function tagsByWriteApi({ write }: Side, ResourceARN: string | undefined) {
  return (await write.send(new ListTagsForResourceCommand({ ResourceARN }))).Tags;
}

/**
 * Returns undefined if the server refuses to list them. Tessera lists the tags of a database
 * through either API, whereas the Query API of AWS knows only scheduled queries.
 */
async function tagsByQueryApi({ query }: Side, ResourceARN: string | undefined) {
  try {
    return (await query.send(new queries.ListTagsForResourceCommand({ ResourceARN }))).Tags ?? [];
  } catch (error) {
    // AWS does not document which error it returns for the ARN of another account, so any client
    // error except throttling counts as a refusal.
    const isRefusal =
      error instanceof queries.TimestreamQueryServiceException && error.$fault === 'client';
    if (!isRefusal || error.name === 'ThrottlingException') throw error;
    return undefined;
  }
}
