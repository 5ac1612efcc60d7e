/** The analyser's errors, in the form `line L:C: message`. */
import { ServiceError } from '../../base/errors.ts';

/** A position in the query. Lines and columns are counted from 1. */
export interface Location {
  readonly line: number;
  readonly column: number;
}

export function analysisError(at: Location, text: string): ServiceError {
  return new ServiceError('ValidationException', `line ${at.line}:${at.column}: ${text}`);
}

/**
 * The error for a call that matches no overload, which AWS reports as invalid syntax. The reason is
 * appended.
 */
export function syntaxError(at: Location, reason?: string): ServiceError {
  const text = `The query syntax is invalid at line ${at.line}:${at.column}`;
  return new ServiceError(
    'ValidationException',
    reason === undefined ? text : `${text}: ${reason}`,
  );
}

/** The error for an aggregate, grouping or window call in a clause that comes before grouping. */
export function misplacedCall(at: Location, clause: string, call: string): ServiceError {
  const what = 'aggregations, window functions or grouping operations';
  return analysisError(at, `${clause} cannot contain ${what}: [${call}]`);
}

export function notYet(name: string): ServiceError {
  return new ServiceError('ValidationException', `not supported yet: ${name}`);
}
