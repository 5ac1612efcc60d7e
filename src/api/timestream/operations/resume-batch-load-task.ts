/** ResumeBatchLoadTask: continues a stopped task from where it left off. */
import type { Handler, Needs } from '../operation.ts';
import { TASK_ID } from '../shapes/batch-load.ts';
import { readRequest } from '../shapes/shape.ts';

const REQUEST = { TaskId: TASK_ID };

export function resumeBatchLoadTask({ catalog }: Needs<'catalog'>): Handler {
  return async (body, { accountId, caller }) => {
    caller.require('timestream:ResumeBatchLoadTask', '*');
    await catalog.forAccount(accountId).resumeBatchLoad(readRequest(body, REQUEST).TaskId);
    return '{}';
  };
}
