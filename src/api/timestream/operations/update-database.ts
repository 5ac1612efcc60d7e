/** UpdateDatabase: sets the encryption key, which is all that can change. */
import { databaseResource } from '../../../base/caller.ts';
import { stringifyExact } from '../../../http/json.ts';
import type { Handler, Needs } from '../operation.ts';
import { KMS_KEY_ID, renderDatabase } from '../shapes/database.ts';
import { NAME } from '../shapes/names.ts';
import { readRequest, required } from '../shapes/shape.ts';

const REQUEST = { DatabaseName: NAME, KmsKeyId: required(KMS_KEY_ID) };

export function updateDatabase({ catalog }: Needs<'catalog'>): Handler {
  return async (body, context) => {
    const { region, accountId, caller } = context;
    const { DatabaseName: name, KmsKeyId: kmsKeyId } = readRequest(body, REQUEST);
    caller.require('timestream:UpdateDatabase', databaseResource(name));
    const database = await catalog.forAccount(accountId).updateDatabase({ name, kmsKeyId, region });
    return stringifyExact({ Database: renderDatabase(database, context) });
  };
}
