/** Validates requests on batch load tasks and builds their operations; see decide-database.ts. */

import { isDeepStrictEqual } from 'node:util';
import { ServiceError, validation } from '../../base/errors.ts';
import {
  BATCH_LOADS_ACTIVE_MAX,
  BATCH_LOADS_KEPT_MAX,
  BATCH_LOADS_PER_TABLE_MAX,
} from '../../base/limits/batch-load.ts';
import { RECORDED_MESSAGE_CHARS_MAX } from '../../base/limits/substrate.ts';
import type { AccountState } from '../catalog-state.ts';
import type { Decision } from '../decision.ts';
import { requireTable } from '../tables/decide-table.ts';
import {
  type BatchLoadEntry,
  type BatchLoadStep,
  type CreateBatchLoad,
  isFinished,
} from './batch-load.ts';

/** The task that an earlier request with the same token has created. */
export function findBatchLoad(
  state: AccountState,
  { clientToken }: Pick<CreateBatchLoad, 'clientToken'>,
): BatchLoadEntry | undefined {
  if (clientToken === undefined) return undefined;
  for (const task of state.batchLoads.values()) if (task.clientToken === clientToken) return task;
  return undefined;
}

export function decideCreateBatchLoad(
  state: AccountState,
  request: CreateBatchLoad,
  generated: { readonly id: string; readonly atMs: number },
): Decision {
  const { definition, model, clientToken, creator } = request;
  const tasks = [...state.batchLoads.values()];
  const earlier = findBatchLoad(state, request);
  if (earlier !== undefined) {
    // A client that got no response retries with the same token.
    if (isDeepStrictEqual(earlier.definition, definition)) return undefined;
    const message = 'The ClientToken belongs to a batch load task with other parameters.';
    return new ServiceError('ConflictException', message);
  }
  const { targetDatabaseName: database, targetTableName: table } = definition;
  const target = requireTable(state, { database, table });
  if (target instanceof ServiceError) return target;
  const active = tasks.filter(
    ({ status }) => status !== 'PROGRESS_STOPPED' && !isFinished({ status }),
  );
  const same = active.filter(
    ({ definition: other }) =>
      other.targetDatabaseName === database && other.targetTableName === table,
  );
  if (same.length >= BATCH_LOADS_PER_TABLE_MAX || active.length >= BATCH_LOADS_ACTIVE_MAX) {
    return new ServiceError(
      'ThrottlingException',
      `At most ${BATCH_LOADS_PER_TABLE_MAX} batch load tasks of a table and ` +
        `${BATCH_LOADS_ACTIVE_MAX} of an account can be active. Retry when one of them has ended.`,
    );
  }
  const finished = tasks.filter(isFinished).sort((a, b) => a.updatedMs - b.updatedMs);
  const surplus = Math.max(0, tasks.length + 1 - BATCH_LOADS_KEPT_MAX);
  return {
    kind: 'batch-load-created',
    id: generated.id,
    definition,
    model,
    ...(clientToken !== undefined && { clientToken }),
    ...(creator !== undefined && { creator }),
    forgotten: finished.slice(0, surplus).map(({ id }) => id),
    atMs: generated.atMs,
  };
}

export function decideResumeBatchLoad(state: AccountState, id: string, atMs: number): Decision {
  const task = state.batchLoads.get(id);
  if (task === undefined) return missingBatchLoad(id);
  const { status, progress, place, resumableUntilMs = 0 } = task;
  if (status !== 'PROGRESS_STOPPED') {
    return validation(`Only a task that has stopped can be resumed; the status is ${status}.`);
  }
  if (resumableUntilMs <= atMs) {
    const until = new Date(resumableUntilMs).toISOString();
    return validation(`The task could be resumed until ${until}.`);
  }
  const step = { status: 'PENDING_RESUME' as const, progress, faults: [], ...(place && { place }) };
  return { kind: 'batch-load-moved', id, step, atMs };
}

/** Does nothing if the task has finished or no longer exists. */
export function decideBatchLoadStep(
  state: AccountState,
  id: string,
  { step, atMs }: { readonly step: BatchLoadStep; readonly atMs: number },
): Decision {
  const task = state.batchLoads.get(id);
  if (task === undefined || isFinished(task)) return undefined;
  const message = step.message?.slice(0, RECORDED_MESSAGE_CHARS_MAX);
  return {
    kind: 'batch-load-moved',
    id,
    step: { ...step, ...(message && { message }) },
    atMs,
  };
}

export function missingBatchLoad(id: string): ServiceError {
  return new ServiceError('ResourceNotFoundException', `The batch load task ${id} does not exist.`);
}
