/**
 * The one place where a failure becomes the body of an AWS error.
 *
 * Invariants: the client never sees a stack, nor the message of anything that is not a
 * ServiceError; the log does, under the same request id. Both spellings of the message member are
 * sent, because SDKs differ in which one they read.
 */
import { SERVICE_ERRORS, ServiceError } from '../base/errors.ts';
import { stringifyExact } from './json.ts';

export const CONTENT_TYPE = 'application/x-amz-json-1.0';
/** The length of Timestream's request ids. */
export const REQUEST_ID_LENGTH = 26;

export interface ErrorResponse {
  readonly status: number;
  readonly name: string;
  readonly body: string;
}

const SCOPES = {
  service: 'com.amazonaws.timestream.v20181101',
  framework: 'com.amazon.coral.service',
} as const;

const INTERNAL_MESSAGE =
  'An internal server error occurred. The server has logged the reason with the id of the request.';

/** The error that a client gets for a thrown value. */
export function clientError(thrown: unknown): ServiceError {
  if (thrown instanceof ServiceError) return thrown;
  return new ServiceError('InternalServerException', INTERNAL_MESSAGE);
}

/** Builds the error response for a thrown value. */
export function errorResponse(thrown: unknown): ErrorResponse {
  const error = clientError(thrown);
  const { status, scope } = SERVICE_ERRORS[error.name];
  const type = `${SCOPES[scope]}#${error.name}`;
  const members =
    error.message === ''
      ? { __type: type }
      : { __type: type, Message: error.message, message: error.message, ...error.detail };
  return { status, name: error.name, body: stringifyExact(members as never) };
}

/** The error for an operation that does not exist here. The service sends it without a message. */
export function unknownOperation(): ServiceError {
  return new ServiceError('UnknownOperationException', '');
}
