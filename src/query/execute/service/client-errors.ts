/**
 * Converts the failures of a running query into the errors that clients get, with advice where the
 * client can do something about them.
 */
import { assertNever } from '../../../base/assert.ts';
import { ServiceError, validation } from '../../../base/errors.ts';
import { QUERY_DURATION_MS_MAX } from '../../../base/limits/query.ts';
import type { RunFailure } from '../../../operators/api.ts';
import type { BucketError } from '../../../substrate/buckets/api.ts';

/**
 * The client is not told the reason of an internal failure, only the id under which the caller has
 * logged it.
 */
export function errorOfFailure({ kind, message }: RunFailure, queryId: string): ServiceError {
  switch (kind) {
    case 'user':
      return validation(message);
    case 'out-of-memory':
      return new ServiceError(
        'QueryExecutionException',
        'The query needs more memory than it may use. Narrow its time range or its grouping.',
      );
    case 'out-of-disk':
      return new ServiceError(
        'QueryExecutionException',
        'The query needs more disk space than is left for it. Narrow its time range or its ' +
          'grouping, or let the server have a larger disk, --spill-limit or --query-memory-limit.',
      );
    case 'cancelled':
      return new ServiceError(
        'QueryExecutionException',
        'The query was stopped before it had finished.',
      );
    case 'internal':
      return new ServiceError(
        'InternalServerException',
        `The query failed with an internal error in the server, whose log has the reason under the id ${queryId}.`,
      );
    default:
      return assertNever(kind, 'kind of failure');
  }
}

/** The error when files of a result cannot be written to their bucket. */
export function errorOfBucket({ kind, message }: BucketError): ServiceError {
  return kind === 'unavailable'
    ? new ServiceError('QueryExecutionException', message)
    : validation(message);
}

export function timeoutError(): ServiceError {
  const minutes = QUERY_DURATION_MS_MAX / 60_000;
  return new ServiceError('QueryExecutionException', `The query ran for more than ${minutes} min.`);
}
