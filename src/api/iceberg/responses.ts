/** The responses of the Iceberg catalog, and its errors in the format of the specification. */
import { ServiceError, type ServiceErrorName } from '../../base/errors.ts';
import type { HttpPage } from '../../http/buffered-route.ts';
import { withRetryAfter } from '../common/protocol-endpoint.ts';

interface Refusal {
  readonly status: number;
  /** The name of the error in Iceberg's specification. */
  readonly type: string;
}

const REFUSALS: Partial<Record<ServiceErrorName, Refusal>> = {
  AccessDeniedException: { status: 403, type: 'ForbiddenException' },
  MissingAuthenticationTokenException: { status: 401, type: 'NotAuthorizedException' },
  UnrecognizedClientException: { status: 401, type: 'NotAuthorizedException' },
  InvalidSignatureException: { status: 401, type: 'NotAuthorizedException' },
  IncompleteSignatureException: { status: 401, type: 'NotAuthorizedException' },
  ResourceNotFoundException: { status: 404, type: 'NoSuchTableException' },
  RequestEntityTooLargeException: { status: 413, type: 'BadRequestException' },
  ThrottlingException: { status: 503, type: 'SlowDownException' },
  ServiceUnavailableException: { status: 503, type: 'ServiceUnavailableException' },
  InternalServerException: { status: 500, type: 'ServerErrorException' },
};
const BAD_REQUEST: Refusal = { status: 400, type: 'BadRequestException' };
const NOT_SUPPORTED: Refusal = { status: 406, type: 'UnsupportedOperationException' };
const FAILED: Refusal = { status: 500, type: 'ServerErrorException' };

export const NO_CONTENT: HttpPage = { status: 204, contentType: 'text/plain', body: '' };

export function page(content: object, status = 200): HttpPage {
  return { status, contentType: 'application/json', body: JSON.stringify(content) };
}

export function noDatabase(name: string): HttpPage {
  const refusal = { status: 404, type: 'NoSuchNamespaceException' };
  return errorPage(refusal, `There is no database ${name}.`);
}

export function notSupported(message: string): HttpPage {
  return errorPage(NOT_SUPPORTED, message);
}

export function refusalPage(thrown: unknown): HttpPage {
  if (!(thrown instanceof ServiceError)) return errorPage(FAILED, 'internal error');
  return withRetryAfter(errorPage(REFUSALS[thrown.name] ?? BAD_REQUEST, thrown.message));
}

function errorPage({ status, type }: Refusal, message: string): HttpPage {
  return page({ error: { message, type, code: status } }, status);
}
