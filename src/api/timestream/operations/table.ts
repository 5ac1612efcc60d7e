/**
 * The table of all API operations, with the properties that a server or gateway needs before it
 * runs one. To add an operation, add a file to this directory and an entry here.
 */
import { ServiceError } from '../../../base/errors.ts';
import { WRITE_RESPONSE_MS_MAX } from '../../../base/limits/write.ts';
import { accountIsMoving } from '../../../catalog/api.ts';
import type { CellDirectory } from '../../../cells/api.ts';
import type { Workload } from '../../../cluster/api.ts';
import { fanOut } from '../fan-out.ts';
import { forwardToQueryOwner } from '../forward-to-query-owner.ts';
import { knownToMembers, withLatestCatalog } from '../latest-catalog.ts';
import type { Handler, Operation, OperationDeps } from '../operation.ts';
import { withAuditLog } from '../with-audit-log.ts';
import { cancelQuery } from './cancel-query.ts';
import { forgetMember, updateShardCount } from './cluster.ts';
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
import { listImports, recordImports } from './import-records.ts';
import { listBatchLoadTasks } from './list-batch-load-tasks.ts';
import { listDatabases } from './list-databases.ts';
import { listRejections } from './list-rejections.ts';
import { listSavedViews } from './list-saved-views.ts';
import { listScheduledQueries } from './list-scheduled-queries.ts';
import { listTables } from './list-tables.ts';
import { listTagsForResource } from './list-tags-for-resource.ts';
import { loadColumns } from './load-columns.ts';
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
  readonly isIdempotent: boolean;
  /** Gateways send it to members with this role; by default to any member. */
  readonly workload?: Workload;
  /** Any cell serves it, not only the cell of the caller's account. */
  readonly inAnyCell?: true;
  /** Calls that refer to a query are served by the member that runs it. */
  readonly forwardToQueryOwner?: true;
  /** Its per-member results can be gathered from all members. */
  readonly asksAllMembers?: true;
  /** The response waits until all cluster members have applied the change. */
  readonly knownToMembers?: true;
  readonly queue?: Operation['queue'];
  /** After this timeout the client gets a retryable error. */
  readonly responseMsMax?: number;
}

export const OPERATIONS: Readonly<Record<string, OperationEntry>> = {
  DescribeEndpoints: { make: describeEndpoints, isIdempotent: true, inAnyCell: true },
  // A retried Create… would fail because the name is taken.
  CreateDatabase: { make: createDatabase, isIdempotent: false },
  DescribeDatabase: { make: describeDatabase, isIdempotent: true },
  UpdateDatabase: { make: updateDatabase, isIdempotent: true },
  // A retried Delete… could delete a resource that was recreated in between.
  DeleteDatabase: { make: deleteDatabase, isIdempotent: false },
  // A retry would not find the database.
  GiveDatabase: { make: giveDatabase, isIdempotent: false, knownToMembers: true },
  ListDatabases: { make: listDatabases, isIdempotent: true },
  CreateTable: { make: createTable, isIdempotent: false },
  DescribeTable: { make: describeTable, isIdempotent: true },
  UpdateTable: { make: updateTable, isIdempotent: true },
  DeleteTable: { make: deleteTable, isIdempotent: false, knownToMembers: true },
  ListTables: { make: listTables, isIdempotent: true },
  // A second restore would stay hidden, and be removed later.
  CreateTableRestore: { make: createTableRestore, isIdempotent: false },
  UpdateTableRestore: { make: updateTableRestore, isIdempotent: true },
  UploadRestoredChunk: { make: uploadRestoredChunk, isIdempotent: true, workload: 'ingest' },
  CompleteTableRestore: {
    make: completeTableRestore,
    isIdempotent: true,
    workload: 'ingest',
    knownToMembers: true,
  },
  DeleteTableRestore: { make: deleteTableRestore, isIdempotent: false },
  // Policies may depend on tags.
  TagResource: { make: tagResource, isIdempotent: true, knownToMembers: true },
  UntagResource: { make: untagResource, isIdempotent: true, knownToMembers: true },
  ListTagsForResource: { make: listTagsForResource, isIdempotent: true },
  DescribeAccountSettings: { make: describeAccountSettings, isIdempotent: true },
  UpdateAccountSettings: { make: updateAccountSettings, isIdempotent: true },
  ForgetMember: { make: forgetMember, isIdempotent: true, inAnyCell: true },
  UpdateShardCount: { make: updateShardCount, isIdempotent: true, inAnyCell: true },
  ListSavedViews: { make: listSavedViews, isIdempotent: true },
  UpdateSavedView: { make: updateSavedView, isIdempotent: true },
  DeleteSavedView: { make: deleteSavedView, isIdempotent: true },
  // Under the version rule, rewriting stored rows is idempotent.
  WriteRecords: {
    make: writeRecords,
    isIdempotent: true,
    workload: 'ingest',
    queue: 'writes',
    responseMsMax: WRITE_RESPONSE_MS_MAX,
  },
  LoadColumns: {
    make: loadColumns,
    isIdempotent: true,
    workload: 'ingest',
    responseMsMax: WRITE_RESPONSE_MS_MAX,
  },
  LoadRows: {
    make: loadRows,
    isIdempotent: true,
    workload: 'ingest',
    responseMsMax: WRITE_RESPONSE_MS_MAX,
  },
  ListImports: { make: listImports, isIdempotent: true },
  RecordImports: { make: recordImports, isIdempotent: true },
  ListRejections: { make: listRejections, isIdempotent: true, asksAllMembers: true },
  // A result page is kept until the next one is requested.
  Query: {
    make: query,
    isIdempotent: true,
    workload: 'query',
    forwardToQueryOwner: true,
    asksAllMembers: true,
  },
  // The response differs if the query was already cancelled.
  CancelQuery: {
    make: cancelQuery,
    isIdempotent: true,
    workload: 'query',
    forwardToQueryOwner: true,
  },
  PrepareQuery: { make: prepareQuery, isIdempotent: true, workload: 'query' },
  CreateScheduledQuery: { make: createScheduledQuery, isIdempotent: false },
  DescribeScheduledQuery: { make: describeScheduledQuery, isIdempotent: true },
  ExecuteScheduledQuery: { make: executeScheduledQuery, isIdempotent: false, workload: 'query' },
  UpdateScheduledQuery: { make: updateScheduledQuery, isIdempotent: true },
  DeleteScheduledQuery: { make: deleteScheduledQuery, isIdempotent: false },
  ListScheduledQueries: { make: listScheduledQueries, isIdempotent: true },
  // SDKs send an idempotency token.
  CreateBatchLoadTask: { make: createBatchLoadTask, isIdempotent: true },
  DescribeBatchLoadTask: { make: describeBatchLoadTask, isIdempotent: true },
  ListBatchLoadTasks: { make: listBatchLoadTasks, isIdempotent: true },
  // A retry would fail because the task is no longer waiting.
  ResumeBatchLoadTask: { make: resumeBatchLoadTask, isIdempotent: false },
};

const TARGET = /^Timestream_\d+\.(\w+)$/;

/** Returns the operation that an X-Amz-Target header names. */
export function operationOf(target: string): OperationEntry | undefined {
  return OPERATIONS[TARGET.exec(target)?.[1] ?? ''];
}

/** Builds all operations from one server's dependencies. */
export function makeOperations(deps: OperationDeps): readonly Operation[] {
  return Object.entries(OPERATIONS).map(([name, entry]) => ({
    name,
    run: withAuditLog(name, handlerOf(name, entry, deps), deps.auditLog),
    responseMsMax: responseMsMaxOf(entry, deps),
    queue: entry.queue,
  }));
}

function handlerOf(name: string, entry: OperationEntry, deps: OperationDeps): Handler {
  const { catalog, cells, peers, catalogBarrier } = deps;
  let handler = entry.make(deps);
  if (entry.forwardToQueryOwner && peers) handler = forwardToQueryOwner(name, handler, peers);
  if (entry.asksAllMembers && peers) handler = fanOut(name, handler, peers);
  if (entry.knownToMembers && catalogBarrier) handler = knownToMembers(handler, catalogBarrier);
  if (entry.inAnyCell) return handler;
  if (peers) handler = withLatestCatalog(handler, catalog);
  return inOwnCell(handler, cells);
}

/** No timeout applies while waiting for other members. */
function responseMsMaxOf(entry: OperationEntry, { catalogBarrier }: OperationDeps) {
  return entry.knownToMembers && catalogBarrier ? WRITE_RESPONSE_MS_MAX : entry.responseMsMax;
}

/**
 * Rejects accounts of other cells, before the request is parsed, with InvalidEndpointException.
 * That makes an SDK repeat endpoint discovery.
 */
function inOwnCell(handler: Handler, cells: CellDirectory): Handler {
  return (body, context) =>
    cells.isHere(context.accountId)
      ? handler(body, context)
      : Promise.reject(
          cells.placementOf(context.accountId) ? accountIsMoving() : wrongCell(context.accountId),
        );
}

function wrongCell(accountId: string): ServiceError {
  return new ServiceError(
    'InvalidEndpointException',
    `The requested endpoint was not valid: account ${accountId} is served by another cell. ` +
      'Call DescribeEndpoints for its address.',
  );
}
