/** An IAM user who may select from one table, and the ways to revoke that. */
import {
  CreateAccessKeyCommand,
  CreateUserCommand,
  DeleteAccessKeyCommand,
  DeleteUserPolicyCommand,
  IAMClient,
  PutUserPolicyCommand,
  UpdateAccessKeyCommand,
} from '@aws-sdk/client-iam';
import type { CatalogUser } from './iceberg-client.ts';

export interface TableUser {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  disableKey(): Promise<unknown>;
  deleteKey(): Promise<unknown>;
  deletePolicy(): Promise<unknown>;
}

/** `name` is `database.table`, and is also the name of the user. */
export async function createTableUser(owner: CatalogUser, name: string): Promise<TableUser> {
  const { url: endpoint, accessKeyId, secretAccessKey } = owner;
  const credentials = { accessKeyId, secretAccessKey };
  const iam = new IAMClient({ endpoint, region: 'us-east-1', credentials });
  const Resource = `arn:aws:timestream:*:*:database/${name.replace('.', '/table/')}`;
  const PolicyDocument = JSON.stringify({
    Version: '2012-10-17',
    Statement: [{ Effect: 'Allow', Action: 'timestream:Select', Resource }],
  });
  const policy = { UserName: name, PolicyName: 'select' };
  await iam.send(new CreateUserCommand({ UserName: name }));
  await iam.send(new PutUserPolicyCommand({ ...policy, PolicyDocument }));
  const { AccessKey } = await iam.send(new CreateAccessKeyCommand({ UserName: name }));
  const key = { UserName: name, AccessKeyId: AccessKey?.AccessKeyId ?? '' };
  return {
    accessKeyId: key.AccessKeyId,
    secretAccessKey: AccessKey?.SecretAccessKey ?? '',
    disableKey: () => iam.send(new UpdateAccessKeyCommand({ ...key, Status: 'Inactive' })),
    deleteKey: () => iam.send(new DeleteAccessKeyCommand(key)),
    deletePolicy: () => iam.send(new DeleteUserPolicyCommand(policy)),
  };
}
