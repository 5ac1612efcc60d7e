/**
 * The policies that every account has, under the ARNs that they have in AWS. They allow what AWS
 * documents for them, as far as this server has it: keys for encryption, queries that the web site
 * of AWS remembers, and topics are not there.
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
