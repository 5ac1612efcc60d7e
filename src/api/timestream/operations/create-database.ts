/** CreateDatabase: returns the new database, as DescribeDatabase does. */
import { databaseResource } from '../../../base/caller.ts';
import { stringifyExact } from '../../../http/json.ts';
import type { Handler, Needs } from '../operation.ts';
import { KMS_KEY_ID, renderDatabase } from '../shapes/database.ts';
import { NEW_NAME } from '../shapes/names.ts';
import { readRequest } from '../shapes/shape.ts';
import { TAGS, tagsFrom } from '../shapes/tag.ts';

const REQUEST = { DatabaseName: NEW_NAME, KmsKeyId: KMS_KEY_ID, Tags: TAGS };

export function createDatabase({ catalog }: Needs<'catalog'>): Handler {
  return async (body, context) => {
    const { DatabaseName, KmsKeyId, Tags } = readRequest(body, REQUEST);
    const tags = Tags && tagsFrom(Tags);
    const resource = databaseResource(DatabaseName);
    context.caller.require('timestream:CreateDatabase', resource, { tags });
    const database = await catalog.forAccount(context.accountId).createDatabase({
      name: DatabaseName,
      region: context.region,
      ...(KmsKeyId !== undefined && { kmsKeyId: KmsKeyId }),
      ...(tags && { tags }),
    });
    return stringifyExact({ Database: renderDatabase(database, context) });
  };
}
