/** PrepareQuery: the columns that a statement would return, and the parameters that it has. */

import { validation } from '../../../base/errors.ts';
import { QUERY_STRING_BYTES_MAX } from '../../../base/limits/query.ts';
import { stringifyExact } from '../../../http/json.ts';
import type { Handler, Needs } from '../operation.ts';
import { flag, readRequest, required, text } from '../shapes/shape.ts';

const REQUEST = {
  QueryString: required(text({ min: 1, max: QUERY_STRING_BYTES_MAX })),
  ValidateOnly: flag,
};

export function prepareQuery({ queries }: Needs<'queries'>): Handler {
  return async (body, { caller }) => {
    const { QueryString, ValidateOnly } = readRequest(body, REQUEST);
    if (ValidateOnly !== true) {
      throw validation('PrepareQuery only validates: ValidateOnly must be true.');
    }
    const { columns, parameters } = await queries.prepare(QueryString, caller, {
      action: 'timestream:PrepareQuery',
    });
    return stringifyExact({
      QueryString,
      Columns: columns.map(({ name, type, origin, aliased }) => ({
        Name: name,
        Type: type,
        ...(origin && { DatabaseName: origin.database, TableName: origin.table }),
        Aliased: aliased,
      })),
      Parameters: parameters.map(({ name, type }) => ({ Name: name, Type: type })),
    });
  };
}
