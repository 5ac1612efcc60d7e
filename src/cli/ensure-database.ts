/** Creates a database for a command that is about to create a table in it. */
import {
  ConflictException,
  CreateDatabaseCommand,
  type CreateDatabaseRequest,
  DescribeDatabaseCommand,
  TagResourceCommand,
  type TimestreamWriteClient,
  UpdateDatabaseCommand,
} from '@aws-sdk/client-timestream-write';
import { NAME_LENGTH_MIN } from '../base/limits/catalog.ts';
import { callOperation } from './call-operation.ts';

type Properties = Omit<CreateDatabaseRequest, 'DatabaseName'>;

/** Resolves with false if the database exists already. Errors are those of the SDK. */
export async function ensureDatabase(
  client: TimestreamWriteClient,
  DatabaseName: string,
  properties: Properties = {},
): Promise<boolean> {
  if (DatabaseName.length < NAME_LENGTH_MIN)
    return await createWithSql(client, DatabaseName, properties);
  return await unlessExists(
    client.send(new CreateDatabaseCommand({ DatabaseName, ...properties })),
  );
}

/** CreateDatabase refuses short names such as `k6`, which SQL and line protocol accept. */
async function createWithSql(
  client: TimestreamWriteClient,
  DatabaseName: string,
  { Tags = [], KmsKeyId }: Properties,
): Promise<boolean> {
  const describe = () => client.send(new DescribeDatabaseCommand({ DatabaseName }));
  const existing = await describe().catch((error: Error) => {
    if (error.name !== 'ResourceNotFoundException') throw error;
  });
  if (existing !== undefined) return false;
  const QueryString = `CREATE SCHEMA IF NOT EXISTS "${DatabaseName.replaceAll('"', '""')}"`;
  await callOperation(client, 'Query', Buffer.from(JSON.stringify({ QueryString })));
  const { Database } = await describe();
  if (KmsKeyId !== undefined && KmsKeyId !== Database?.KmsKeyId)
    await client.send(new UpdateDatabaseCommand({ DatabaseName, KmsKeyId }));
  if (Tags.length > 0)
    await client.send(new TagResourceCommand({ ResourceARN: Database?.Arn, Tags }));
  return true;
}

/** Returns true if the resource was created, and false if it already existed. */
export async function unlessExists(creation: Promise<unknown>): Promise<boolean> {
  try {
    await creation;
    return true;
  } catch (error) {
    if (!(error instanceof ConflictException)) throw error;
    return false;
  }
}
