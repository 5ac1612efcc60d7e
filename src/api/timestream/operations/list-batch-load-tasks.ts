/** ListBatchLoadTasks: the tasks, the newest first, page by page. */
import { BATCH_LOADS_PAGE_MAX } from '../../../base/limits/batch-load.ts';
import { stringifyExact } from '../../../http/json.ts';
import type { Handler, Needs } from '../operation.ts';
import { renderListed, STATUS } from '../shapes/batch-load.ts';
import { pageRequest } from '../shapes/names.ts';
import { integer, readRequest, text } from '../shapes/shape.ts';

const REQUEST = {
  NextToken: text(),
  MaxResults: integer({ min: 1, max: BATCH_LOADS_PAGE_MAX }),
  TaskStatus: STATUS,
};

export function listBatchLoadTasks({ catalog }: Needs<'catalog'>): Handler {
  return async (body, { accountId, caller }) => {
    caller.require('timestream:ListBatchLoadTasks', '*');
    const { TaskStatus, ...page } = readRequest(body, REQUEST);
    const { items, token } = catalog
      .forAccount(accountId)
      .listBatchLoads(TaskStatus, pageRequest(page));
    return stringifyExact({ BatchLoadTasks: items.map(renderListed), NextToken: token });
  };
}
