/**
 * The principal behind a request. `access/` decides what callers are authorized to do.
 *
 * Actions are IAM actions. A resource is the last component of its ARN, so that the region and
 * account in a request cannot disguise it as another resource:
 *
 *     timestream:Select      database/NAME/table/NAME      (tableResource, databaseResource)
 *     s3:GetObject           BUCKET/KEY
 *     iam:CreateAccessKey    user/NAME
 *     timestream:ListDatabases                  *          an action that is about no resource
 */
import { ServiceError } from './errors.ts';
import { ownerOf } from './rows/metric-names.ts';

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
  `timestream:${(typeof TIMESTREAM_ACTIONS)[number]}` | `s3:${string}` | `iam:${string}`;

/** Request attributes that policy conditions can test. */
export interface ConditionContext {
  /** Tags that the request gives to the resource. */
  readonly tags?: readonly { readonly key: string; readonly value: string }[] | undefined;
  /** Keys of the tags that the request removes. */
  readonly tagKeys?: readonly string[];
  /** The key prefix of a bucket listing. */
  readonly prefix?: string;
}

/** Where a request comes from, for conditions of policies. */
export interface Origin {
  /** The region in the credential scope of the signature, else the configured default. */
  readonly region: string;
  /** The IP address of the client, or of the proxy in front of it. Empty if it is not known. */
  readonly address: string;
  /** The X-Forwarded-For header: the client and earlier proxies, as far as they say. */
  readonly forwardedFor?: string | undefined;
  readonly scheme: 'http' | 'https';
}

export interface Caller {
  readonly accountId: string;
  /** Empty for an unsigned request, which only `--auth none` allows. */
  readonly accessKeyId: string;
  readonly arn: string;
  /** Undefined for a caller with full access to the account. */
  readonly userId: string | undefined;
  /** Absent where no policy could ask for it: with full access, and for deferred work. */
  readonly origin?: Origin | undefined;
  /**
   * Throws AccessDeniedException unless the action is allowed. Call it before looking up the
   * resource, so that a denial does not reveal whether the resource exists.
   */
  require(action: Action, resource: string, context?: ConditionContext): void;
}

/**
 * Whether the caller may do everything in its account. That is so if it may make access keys for
 * all users, because it could then act as any of them.
 */
export function isAdministrator(caller: Pick<Caller, 'require'>): boolean {
  return isAllowed(caller, 'iam:CreateAccessKey', 'user/*');
}

/** Like Caller.require(), but returns false instead of throwing. */
export function isAllowed(
  caller: Pick<Caller, 'require'>,
  action: Action,
  resource: string,
): boolean {
  try {
    caller.require(action, resource);
    return true;
  } catch (error) {
    if (error instanceof ServiceError && error.name === 'AccessDeniedException') return false;
    throw error;
  }
}

/**
 * Resolves the principal for deferred work: the user with this id, under the policies in effect at
 * that time, or the account's owner if there is no id. `accessKeyId` identifies the resulting
 * caller. Throws AccessDeniedException if the user no longer exists.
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
  return `database/${database}/table/${ownerOf(table)}`;
}

/** The resource component of an ARN, which policies match against. */
export function arnResource(arn: string): string {
  return arn.split(':').slice(5).join(':');
}
