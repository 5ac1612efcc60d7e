/** DescribeBatchLoadTask: a task's definition and progress. */
import { stringifyExact } from '../../../http/json.ts';
import type { Handler, Needs } from '../operation.ts';
import { renderDescribed, TASK_ID } from '../shapes/batch-load.ts';
import { readRequest } from '../shapes/shape.ts';

const REQUEST = { TaskId: TASK_ID };

export function describeBatchLoadTask({ catalog }: Needs<'catalog'>): Handler {
  return async (body, { accountId, caller }) => {
    caller.require('timestream:DescribeBatchLoadTask', '*');
    const { TaskId } = readRequest(body, REQUEST);
    return stringifyExact({
      BatchLoadTaskDescription: renderDescribed(catalog.forAccount(accountId).batchLoad(TaskId)),
    });
  };
}
