/**
 * Who makes a request, as every part of the server sees it. `access/` decides what callers may do.
 *
 * An action is one of IAM's. A resource is the end of its ARN, so that neither the region nor the
 * account in a request can make it look like another one:
 *
 *     timestream:Select      database/NAME/table/NAME      (tableResource, databaseResource)
 *     s3:GetObject           BUCKET/KEY
 *     iam:CreateAccessKey    user/NAME
 *     timestream:ListDatabases                  *          an action that is about no resource
 */
import { ServiceError } from './errors.ts';

/**
 * The actions of Timestream that policies can name. `DeleteRecords` and `UpdateRecords` are for
 * statements that AWS does not have.
 */
export const TIMESTREAM_ACTIONS = [
  'CancelQuery',
  'CreateBatchLoadTask',
  'CreateDatabase',
  'CreateScheduledQuery',
  'CreateTable',
  'DeleteDatabase',
  'DeleteRecords',
  'DeleteScheduledQuery',
  'DeleteTable',
  'DescribeAccountSettings',
  'DescribeBatchLoadTask',
  'DescribeDatabase',
  'DescribeEndpoints',
  'DescribeScheduledQuery',
  'DescribeTable',
  'ExecuteScheduledQuery',
  'GetAwsBackupStatus',
  'GetAwsRestoreStatus',
  'ListBatchLoadTasks',
  'ListDatabases',
  'ListMeasures',
  'ListScheduledQueries',
  'ListTables',
  'ListTagsForResource',
  'PrepareQuery',
  'ResumeBatchLoadTask',
  'Select',
  'SelectValues',
  'StartAwsBackupJob',
  'StartAwsRestoreJob',
  'TagResource',
  'Unload',
  'UntagResource',
  'UpdateAccountSettings',
  'UpdateDatabase',
  'UpdateRecords',
  'UpdateScheduledQuery',
  'UpdateTable',
  'WriteRecords',
] as const;

export type Action =
  | `timestream:${(typeof TIMESTREAM_ACTIONS)[number]}`
  | `s3:${string}`
  | `iam:${string}`;

/** What a request says about itself, for conditions of policies. */
export interface AskedWith {
  /** Tags that the request gives to the resource. */
  readonly tags?: readonly { readonly key: string; readonly value: string }[] | undefined;
  /** Keys of the tags that the request removes. */
  readonly tagKeys?: readonly string[];
  /** The beginning of the keys that are to be listed in a bucket. */
  readonly prefix?: string;
}

export interface Caller {
  readonly accountId: string;
  /** Empty for a request without a signature, which only `--auth none` lets in. */
  readonly accessKeyId: string;
  readonly arn: string;
  /** Undefined for one who may do everything in the account. */
  readonly userId: string | undefined;
  /**
   * Throws AccessDeniedException unless the caller may do this. To be called before the resource is
   * looked up, so that a refusal does not tell whether it exists.
   */
  require(action: Action, resource: string, asked?: AskedWith): void;
}

/**
 * Whether the caller may do everything in its account. That is so if it may make access keys for
 * all users, because it could then act as any of them.
 */
export function isAdministrator(caller: Pick<Caller, 'require'>): boolean {
  try {
    caller.require('iam:CreateAccessKey', 'user/*');
    return true;
  } catch (error) {
    if (error instanceof ServiceError) return false;
    throw error;
  }
}

/**
 * Finds the one for whom the server does something later: the user with this id, as far as its
 * policies go at that time, or the account's owner if there is no id. `accessKeyId` is what the
 * caller is to be known by. Throws AccessDeniedException if there is no such user any more.
 */
export type CreatorOf = (
  accountId: string,
  userId: string | undefined,
  accessKeyId: string,
) => Caller;

export function databaseResource(database: string): string {
  return `database/${database}`;
}

export function tableResource({
  database,
  table,
}: {
  readonly database: string;
  readonly table: string;
}): string {
  return `database/${database}/table/${table}`;
}

/** The end of an ARN, by which policies know the resource. */
export function arnResource(arn: string): string {
  return arn.split(':').slice(5).join(':');
}
