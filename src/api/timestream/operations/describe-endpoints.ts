/**
 * DescribeEndpoints: the address of the account's cell. SDKs call it before any other operation.
 */
import { addressFor } from '../../../cells/api.ts';
import { stringifyExact } from '../../../http/json.ts';
import type { Handler, Needs } from '../operation.ts';
import { readRequest } from '../shapes/shape.ts';

export function describeEndpoints({ cells }: Needs<'cells'>): Handler {
  return async (body, context) => {
    context.caller.require('timestream:DescribeEndpoints', '*');
    readRequest(body, {});
    const address = addressFor(cells.cellOf(context.accountId), context);
    return stringifyExact({
      Endpoints: [{ Address: address, CachePeriodInMinutes: cells.cachePeriodMinutes }],
    });
  };
}
