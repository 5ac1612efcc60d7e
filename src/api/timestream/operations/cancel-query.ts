/**
 * CancelQuery: cancels a query of the same access key. Administrators can cancel any query of the
 * account.
 */
import { stringifyExact } from '../../../http/json.ts';
import type { Handler, Needs } from '../operation.ts';
import { readRequest, required, text } from '../shapes/shape.ts';

const REQUEST = {
  QueryId: required(text({ min: 1, max: 64, pattern: '[a-zA-Z0-9]+' })),
};

export function cancelQuery({ queries }: Needs<'queries'>): Handler {
  return async (body, { caller }) => {
    caller.require('timestream:CancelQuery', '*');
    const { QueryId } = readRequest(body, REQUEST);
    const message = queries.cancel(QueryId, caller);
    return stringifyExact({ CancellationMessage: message });
  };
}
