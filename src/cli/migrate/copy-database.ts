/** Creates a database on the target, and makes sure that it is not the source's own. */
import {
  DescribeDatabaseCommand,
  ListTagsForResourceCommand,
  TagResourceCommand,
  UntagResourceCommand,
} from '@aws-sdk/client-timestream-write';
import { ensureDatabase } from '../ensure-database.ts';
import { CommandError, EXIT } from '../exit.ts';
import { copyTags } from './copy-tags.ts';
import type { Side, Sides } from './sides.ts';

const PROBE = 'tessera:probe';

/** Returns the number of its tags. */
export async function copyDatabase(name: string, sides: Sides): Promise<number> {
  if (!(await ensureDatabase(sides.target.write, name)) && (await isOnBothSides(name, sides))) {
    const advice = 'Check --source, --endpoint, and the endpoints in AWS variables and profiles.';
    throw new CommandError(EXIT.usage, `both sides are the same server and account. ${advice}`);
  }
  return await copyTags(sides, async (side) => (await describeDatabase(side, name)).Arn);
}

export async function describeDatabase({ write }: Side, DatabaseName: string) {
  return (await write.send(new DescribeDatabaseCommand({ DatabaseName }))).Database!;
}

/**
 * One server can have several addresses, and a table would always be equal to itself. A restored
 * backup has the same times of creation too, so a tag that shows on the other side decides.
 */
async function isOnBothSides(name: string, { source, target }: Sides): Promise<boolean> {
  const [there, here] = [
    await describeDatabase(source, name),
    await describeDatabase(target, name),
  ];
  if (there.CreationTime?.getTime() !== here.CreationTime?.getTime()) return false;
  const Value = crypto.randomUUID();
  await target.write.send(
    new TagResourceCommand({ ResourceARN: here.Arn, Tags: [{ Key: PROBE, Value }] }),
  );
  try {
    const listing = new ListTagsForResourceCommand({ ResourceARN: there.Arn });
    return (await source.write.send(listing)).Tags?.some((tag) => tag.Value === Value) === true;
  } finally {
    await target.write.send(new UntagResourceCommand({ ResourceARN: here.Arn, TagKeys: [PROBE] }));
  }
}
