/**
 * The errors that clients can receive, under the names that Amazon Timestream gives them.
 *
 * Two kinds of failure can reach the top of a request:
 *
 *   ServiceError     a mistake of the caller, or a condition outside the program. It is thrown in
 *                    any module, and http/respond.ts turns it into an AWS error body and status.
 *   AssertionError   a bug in Tessera (base/assert.ts). Within a request, it is logged and
 *                    fails that request. Anywhere else, the process logs it and exits.
 *
 * The statuses are those that Timestream returns. `scope` is the namespace before the `#` of
 * `__type`: errors in the API's service model belong to the service, and the others to the
 * framework that AWS runs it on.
 */
interface ErrorTraits {
  readonly status: number;
  readonly scope: 'service' | 'framework';
  /** Describes the cause in the reference documentation. */
  readonly when: string;
}

export const SERVICE_ERRORS = {
  AccessDeniedException: {
    status: 403,
    scope: 'service',
    when: 'the policies of the user do not allow this, or the account may not use the bucket',
  },
  ConflictException: {
    status: 409,
    scope: 'service',
    when: 'a database or table of that name exists, or the query was cancelled',
  },
  InternalServerException: {
    status: 500,
    scope: 'service',
    when: 'a failure of the server itself; its log has the cause by request id',
  },
  InvalidEndpointException: {
    status: 421,
    scope: 'service',
    when: 'the account is served by another cell; SDKs then discover its address again',
  },
  QueryExecutionException: {
    status: 400,
    scope: 'service',
    when: 'a query ran out of time or memory, or was stopped',
  },
  RejectedRecordsException: {
    status: 419,
    scope: 'service',
    when: 'some records were not stored: RejectedRecords lists them with reasons',
  },
  ResourceNotFoundException: {
    status: 404,
    scope: 'service',
    when: 'there is no database, table or resource of that name',
  },
  ServiceQuotaExceededException: {
    status: 402,
    scope: 'service',
    when: 'the quota of databases, tables or tags would be exceeded',
  },
  ThrottlingException: {
    status: 429,
    scope: 'service',
    when: 'the server is overloaded or out of capacity; retry with backoff, as SDKs do',
  },
  ValidationException: {
    status: 400,
    scope: 'service',
    when: 'the request or statement is invalid',
  },
  UnknownOperationException: {
    status: 404,
    scope: 'framework',
    when: 'the operation is not served',
  },
  SerializationException: {
    status: 400,
    scope: 'framework',
    when: 'the body is not JSON that matches the schema of the operation',
  },
  MalformedHttpRequestException: {
    status: 400,
    scope: 'framework',
    when: 'the request is not valid HTTP',
  },
  RequestEntityTooLargeException: {
    status: 413,
    scope: 'framework',
    when: 'the body or the headers are too large',
  },
  RequestTimeoutException: {
    status: 408,
    scope: 'framework',
    when: 'the request was not sent in time',
  },
  RequestAbortedException: {
    status: 400,
    scope: 'framework',
    when: 'the client disconnected before sending the whole request',
  },
  ServiceUnavailableException: {
    status: 503,
    scope: 'framework',
    when: 'the server is starting, or cannot reach enough of its cluster; retry the request',
  },
  MissingAuthenticationTokenException: {
    status: 403,
    scope: 'framework',
    when: 'the request is not signed',
  },
  IncompleteSignatureException: {
    status: 403,
    scope: 'framework',
    when: 'a part of the signature is missing or malformed',
  },
  UnrecognizedClientException: {
    status: 403,
    scope: 'framework',
    when: 'the access key is unknown',
  },
  InvalidSignatureException: {
    status: 403,
    scope: 'framework',
    when: 'the signature does not match: wrong secret, or too much clock skew',
  },
} as const satisfies Record<string, ErrorTraits>;

export type ServiceErrorName = keyof typeof SERVICE_ERRORS;

export class ServiceError extends Error {
  override readonly name: ServiceErrorName;
  /** Further members of the AWS error body, such as RejectedRecords, in the form of the API. */
  readonly detail: Readonly<Record<string, unknown>>;

  constructor(
    name: ServiceErrorName,
    message: string,
    options?: { readonly detail?: Readonly<Record<string, unknown>>; readonly cause?: unknown },
  ) {
    super(message, options?.cause === undefined ? undefined : { cause: options.cause });
    this.name = name;
    this.detail = options?.detail ?? {};
  }
}

export function validation(message: string): ServiceError {
  return new ServiceError('ValidationException', message);
}

/** For a write or a mutation of rows that these unfinished INSERTs have stored or replaced. */
export class RowsLocked extends ServiceError {
  readonly inserts: readonly string[];

  constructor(
    inserts: readonly string[],
    reason = 'An INSERT that has not finished is writing these rows.',
  ) {
    super('ThrottlingException', `${reason} Retry the request.`);
    this.inserts = inserts;
  }
}

const TRANSIENT: ReadonlySet<ServiceErrorName> = new Set([
  'ThrottlingException',
  'ServiceUnavailableException',
  'InternalServerException',
]);

/** Whether the same request may succeed later, and so is retried. */
export function isTransient(error: unknown): boolean {
  return error instanceof ServiceError && TRANSIENT.has(error.name);
}
