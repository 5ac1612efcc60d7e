/** Creates a database on the target, with the tags that it has in the source. */
import { DescribeDatabaseCommand } from '@aws-sdk/client-timestream-write';
import { ensureDatabase } from '../ensure-database.ts';
import { copyTags } from './copy-tags.ts';
import type { Side, Sides } from './sides.ts';

/** Returns the number of its tags. */
export async function copyDatabase(name: string, sides: Sides): Promise<number> {
  await ensureDatabase(sides.target.write, name);
  return await copyTags(sides, async (side) => (await describeDatabase(side, name)).Arn);
}

export async function describeDatabase({ write }: Side, DatabaseName: string) {
  return (await write.send(new DescribeDatabaseCommand({ DatabaseName }))).Database!;
}
