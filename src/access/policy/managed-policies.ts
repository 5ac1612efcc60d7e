/**
 * The AWS managed policies available in every account, under their AWS ARNs. They allow what AWS
 * documents, except for features that this server lacks: encryption keys, the AWS console's saved
 * queries, and topics.
 */
const READING = [
  'CancelQuery',
  'DescribeAccountSettings',
  'DescribeBatchLoadTask',
  'DescribeDatabase',
  'DescribeEndpoints',
  'DescribeScheduledQuery',
  'DescribeTable',
  'ListBatchLoadTasks',
  'ListDatabases',
  'ListMeasures',
  'ListScheduledQueries',
  'ListTables',
  'ListTagsForResource',
  'Select',
  'SelectValues',
].map((name) => `timestream:${name}`);

const ACTIONS: Readonly<Record<string, readonly string[]>> = {
  AdministratorAccess: ['*'],
  AmazonS3FullAccess: ['s3:*'],
  AmazonS3ReadOnlyAccess: ['s3:Get*', 's3:List*'],
  AmazonTimestreamReadOnlyAccess: READING,
  AmazonTimestreamFullAccess: ['timestream:*', 's3:ListAllMyBuckets'],
  AmazonTimestreamConsoleFullAccess: ['timestream:*', 's3:ListAllMyBuckets', 'iam:ListRoles'],
};

interface ManagedPolicy {
  readonly name: string;
  readonly arn: string;
  /** The policy as its JSON text. */
  readonly document: string;
}

const PREFIX = 'arn:aws:iam::aws:policy/';

export const MANAGED_POLICIES: readonly ManagedPolicy[] = Object.entries(ACTIONS).map(
  ([name, Action]) => {
    const statement = { Effect: 'Allow', Action, Resource: '*' };
    const document = JSON.stringify({ Version: '2012-10-17', Statement: [statement] });
    return { name, arn: PREFIX + name, document };
  },
);
