/** Copies the tags of databases and tables. */
import {
  DescribeDatabaseCommand,
  ListTagsForResourceCommand,
  TagResourceCommand,
} from '@aws-sdk/client-timestream-write';
import { findTable } from '../transfer/target-table.ts';
import type { Selection } from './selection.ts';
import type { Side, Sides } from './sides.ts';

/** Returns how many tags the databases and tables have. They must exist on both sides. */
export async function copyTags({ source, target }: Sides, { databases, tables }: Selection) {
  const arnFinders = [
    ...databases.map((DatabaseName) => async ({ write }: Side) => {
      return (await write.send(new DescribeDatabaseCommand({ DatabaseName }))).Database?.Arn;
    }),
    ...tables.map(
      (name) =>
        async ({ write }: Side) =>
          (await findTable(write, name))?.Arn,
    ),
  ];
  let count = 0;
  for (const arnOn of arnFinders) {
    const listing = new ListTagsForResourceCommand({ ResourceARN: await arnOn(source) });
    const { Tags = [] } = await source.write.send(listing);
    if (Tags.length === 0) continue;
    await target.write.send(new TagResourceCommand({ ResourceARN: await arnOn(target), Tags }));
    count += Tags.length;
  }
  return count;
}
