/**
 * The table of all API operations, with the properties that a server or gateway needs before it
 * runs one. To add an operation, add a file to this directory and an entry here.
 */
import { ServiceError } from '../../../base/errors.ts';
import { WRITE_ANSWER_MS_MAX } from '../../../base/limits/write.ts';
import type { CellDirectory } from '../../../cells/api.ts';
import { atAllMembers } from '../at-all-members.ts';
import { atItsMember } from '../at-its-member.ts';
import { knownToMembers, withLatestCatalog } from '../latest-catalog.ts';
import type { Handler, Operation, OperationDeps } from '../operation.ts';
import { withAuditLog } from '../with-audit-log.ts';
import { cancelQuery } from './cancel-query.ts';
import { createBatchLoadTask } from './create-batch-load-task.ts';
import { createDatabase } from './create-database.ts';
import { createScheduledQuery } from './create-scheduled-query.ts';
import { createTable } from './create-table.ts';
import { deleteDatabase } from './delete-database.ts';
import { deleteSavedView } from './delete-saved-view.ts';
import { deleteScheduledQuery } from './delete-scheduled-query.ts';
import { deleteTable } from './delete-table.ts';
import { describeAccountSettings } from './describe-account-settings.ts';
import { describeBatchLoadTask } from './describe-batch-load-task.ts';
import { describeDatabase } from './describe-database.ts';
import { describeEndpoints } from './describe-endpoints.ts';
import { describeScheduledQuery } from './describe-scheduled-query.ts';
import { describeTable } from './describe-table.ts';
import { executeScheduledQuery } from './execute-scheduled-query.ts';
import { giveDatabase } from './give-database.ts';
import { listBatchLoadTasks } from './list-batch-load-tasks.ts';
import { listDatabases } from './list-databases.ts';
import { listRejections } from './list-rejections.ts';
import { listSavedViews } from './list-saved-views.ts';
import { listScheduledQueries } from './list-scheduled-queries.ts';
import { listTables } from './list-tables.ts';
import { listTagsForResource } from './list-tags-for-resource.ts';
import { loadRows } from './load-rows.ts';
import { prepareQuery } from './prepare-query.ts';
import { query } from './query.ts';
import { resumeBatchLoadTask } from './resume-batch-load-task.ts';
import {
  completeTableRestore,
  createTableRestore,
  deleteTableRestore,
  updateTableRestore,
  uploadRestoredChunk,
} from './table-restore.ts';
import { tagResource } from './tag-resource.ts';
import { untagResource } from './untag-resource.ts';
import { updateAccountSettings } from './update-account-settings.ts';
import { updateDatabase } from './update-database.ts';
import { updateSavedView } from './update-saved-view.ts';
import { updateScheduledQuery } from './update-scheduled-query.ts';
import { updateTable } from './update-table.ts';
import { writeRecords } from './write-records.ts';

interface OperationEntry {
  readonly make: (deps: OperationDeps) => Handler;
  /**
   * Whether a gateway may retry the request on another member when the first attempt's outcome is
   * unknown. A second execution must change nothing and return the same response.
   */
  readonly mayRepeat: boolean;
  /** Any cell serves it, not only the cell of the caller's account. */
  readonly inAnyCell?: true;
  /** Calls that refer to a query are served by the member that runs it. */
  readonly atItsMember?: true;
  /** Its per-member results can be gathered from all members. */
  readonly asksAllMembers?: true;
  /** The response waits until all cluster members have applied the change. */
  readonly knownToMembers?: true;
  /** Write threads may verify the signature and decode the body. */
  readonly inWriteThreads?: true;
  /** After this timeout the client gets a retryable error. */
  readonly answerMsMax?: number;
}

export const OPERATIONS: Readonly<Record<string, OperationEntry>> = {
  DescribeEndpoints: { make: describeEndpoints, mayRepeat: true, inAnyCell: true },
  // A retried Create… would fail because the name is taken.
  CreateDatabase: { make: createDatabase, mayRepeat: false },
  DescribeDatabase: { make: describeDatabase, mayRepeat: true },
  UpdateDatabase: { make: updateDatabase, mayRepeat: true },
  // A retried Delete… could delete a resource that was recreated in between.
  DeleteDatabase: { make: deleteDatabase, mayRepeat: false },
  // A retry would not find the database.
  GiveDatabase: { make: giveDatabase, mayRepeat: false, knownToMembers: true },
  ListDatabases: { make: listDatabases, mayRepeat: true },
  CreateTable: { make: createTable, mayRepeat: false },
  DescribeTable: { make: describeTable, mayRepeat: true },
  UpdateTable: { make: updateTable, mayRepeat: true },
  DeleteTable: { make: deleteTable, mayRepeat: false, knownToMembers: true },
  ListTables: { make: listTables, mayRepeat: true },
  // A second restore would stay hidden, and be removed later.
  CreateTableRestore: { make: createTableRestore, mayRepeat: false },
  UpdateTableRestore: { make: updateTableRestore, mayRepeat: true },
  UploadRestoredChunk: { make: uploadRestoredChunk, mayRepeat: true },
  CompleteTableRestore: { make: completeTableRestore, mayRepeat: true, knownToMembers: true },
  DeleteTableRestore: { make: deleteTableRestore, mayRepeat: false },
  // Policies may depend on tags.
  TagResource: { make: tagResource, mayRepeat: true, knownToMembers: true },
  UntagResource: { make: untagResource, mayRepeat: true, knownToMembers: true },
  ListTagsForResource: { make: listTagsForResource, mayRepeat: true },
  DescribeAccountSettings: { make: describeAccountSettings, mayRepeat: true },
  UpdateAccountSettings: { make: updateAccountSettings, mayRepeat: true },
  ListSavedViews: { make: listSavedViews, mayRepeat: true },
  UpdateSavedView: { make: updateSavedView, mayRepeat: true },
  DeleteSavedView: { make: deleteSavedView, mayRepeat: true },
  // Under the version rule, rewriting stored rows is idempotent.
  WriteRecords: {
    make: writeRecords,
    mayRepeat: true,
    inWriteThreads: true,
    answerMsMax: WRITE_ANSWER_MS_MAX,
  },
  LoadRows: {
    make: loadRows,
    mayRepeat: true,
    answerMsMax: WRITE_ANSWER_MS_MAX,
  },
  ListRejections: { make: listRejections, mayRepeat: true, asksAllMembers: true },
  // A result page is kept until the next one is requested.
  Query: { make: query, mayRepeat: true, atItsMember: true, asksAllMembers: true },
  // The response differs if the query was already cancelled.
  CancelQuery: { make: cancelQuery, mayRepeat: true, atItsMember: true },
  PrepareQuery: { make: prepareQuery, mayRepeat: true },
  CreateScheduledQuery: { make: createScheduledQuery, mayRepeat: false },
  DescribeScheduledQuery: { make: describeScheduledQuery, mayRepeat: true },
  ExecuteScheduledQuery: { make: executeScheduledQuery, mayRepeat: false },
  UpdateScheduledQuery: { make: updateScheduledQuery, mayRepeat: true },
  DeleteScheduledQuery: { make: deleteScheduledQuery, mayRepeat: false },
  ListScheduledQueries: { make: listScheduledQueries, mayRepeat: true },
  // SDKs send an idempotency token.
  CreateBatchLoadTask: { make: createBatchLoadTask, mayRepeat: true },
  DescribeBatchLoadTask: { make: describeBatchLoadTask, mayRepeat: true },
  ListBatchLoadTasks: { make: listBatchLoadTasks, mayRepeat: true },
  // A retry would fail because the task is no longer waiting.
  ResumeBatchLoadTask: { make: resumeBatchLoadTask, mayRepeat: false },
};

/** Builds all operations from one server's dependencies. */
export function makeOperations(deps: OperationDeps): readonly Operation[] {
  return Object.entries(OPERATIONS).map(([name, entry]) => ({
    name,
    run: withAuditLog(name, handlerOf(name, entry, deps), deps.auditLog),
    answerMsMax: answerMsMaxOf(entry, deps),
    threads: entry.inWriteThreads && deps.writeThreads,
  }));
}

function handlerOf(name: string, entry: OperationEntry, deps: OperationDeps): Handler {
  const { catalog, cells, peers, catalogBarrier } = deps;
  let handler = entry.make(deps);
  if (entry.atItsMember && peers) handler = atItsMember(name, handler, peers);
  if (entry.asksAllMembers && peers) handler = atAllMembers(name, handler, peers);
  if (entry.knownToMembers && catalogBarrier) handler = knownToMembers(handler, catalogBarrier);
  if (entry.inAnyCell) return handler;
  if (peers) handler = withLatestCatalog(handler, catalog);
  return inOwnCell(handler, cells);
}

/** No timeout applies while waiting for other members. */
function answerMsMaxOf(entry: OperationEntry, { catalogBarrier }: OperationDeps) {
  return entry.knownToMembers && catalogBarrier ? WRITE_ANSWER_MS_MAX : entry.answerMsMax;
}

/**
 * Rejects accounts of other cells, before the request is parsed, with InvalidEndpointException.
 * That makes an SDK repeat endpoint discovery.
 */
function inOwnCell(handler: Handler, cells: CellDirectory): Handler {
  return (body, context) =>
    cells.isHere(context.accountId)
      ? handler(body, context)
      : Promise.reject(wrongCell(context.accountId));
}

function wrongCell(accountId: string): ServiceError {
  return new ServiceError(
    'InvalidEndpointException',
    `The requested endpoint was not valid: account ${accountId} is served by another cell. ` +
      'Call DescribeEndpoints for its address.',
  );
}
