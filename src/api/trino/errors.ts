/**
 * Errors in Trino's format: a code, a name and a type, plus the message. Some clients act on the
 * name; SQLAlchemy, for example, uses TABLE_NOT_FOUND to detect a missing table.
 */
import { ServiceError, type ServiceErrorName } from '../../base/errors.ts';

const USER = 'USER_ERROR';
const INTERNAL = 'INTERNAL_ERROR';
const RESOURCES = 'INSUFFICIENT_RESOURCES';

/** The codes that Trino has for its names. */
const CODES = {
  GENERIC_USER_ERROR: [0, USER],
  SYNTAX_ERROR: [1, USER],
  USER_CANCELED: [3, USER],
  PERMISSION_DENIED: [4, USER],
  NOT_FOUND: [5, USER],
  FUNCTION_NOT_FOUND: [6, USER],
  DIVISION_BY_ZERO: [8, USER],
  INVALID_CAST_ARGUMENT: [9, USER],
  ALREADY_EXISTS: [12, USER],
  NOT_SUPPORTED: [13, USER],
  NUMERIC_VALUE_OUT_OF_RANGE: [19, USER],
  NOT_IN_TRANSACTION: [21, USER],
  AUTOCOMMIT_WRITE_CONFLICT: [25, USER],
  TYPE_NOT_FOUND: [43, USER],
  CATALOG_NOT_FOUND: [44, USER],
  SCHEMA_NOT_FOUND: [45, USER],
  TABLE_NOT_FOUND: [46, USER],
  COLUMN_NOT_FOUND: [47, USER],
  MISSING_SCHEMA_NAME: [57, USER],
  TYPE_MISMATCH: [58, USER],
  AMBIGUOUS_NAME: [62, USER],
  EXPRESSION_NOT_AGGREGATE: [73, USER],
  GENERIC_INTERNAL_ERROR: [65_536, INTERNAL],
  SERVER_STARTING_UP: [65_548, INTERNAL],
  GENERIC_INSUFFICIENT_RESOURCES: [131_072, RESOURCES],
  QUERY_QUEUE_FULL: [131_074, RESOURCES],
} as const;

export type TrinoErrorName = keyof typeof CODES;

/** The names for errors of the query service. All others are ValidationExceptions. */
const BY_SERVICE_ERROR: Partial<Record<ServiceErrorName, TrinoErrorName>> = {
  AccessDeniedException: 'PERMISSION_DENIED',
  ConflictException: 'USER_CANCELED',
  InternalServerException: 'GENERIC_INTERNAL_ERROR',
  QueryExecutionException: 'GENERIC_INSUFFICIENT_RESOURCES',
  ServiceUnavailableException: 'SERVER_STARTING_UP',
  ThrottlingException: 'QUERY_QUEUE_FULL',
};

/** Trino error names for ValidationExceptions, which differ only in their messages. */
const BY_TEXT: readonly (readonly [RegExp, TrinoErrorName])[] = [
  [/^The query syntax is invalid at line \d+:\d+$/, 'SYNTAX_ERROR'],
  [/Function .* not registered(;|$)/, 'FUNCTION_NOT_FOUND'],
  [/^The query syntax is invalid/, 'TYPE_MISMATCH'],
  [/^Requested database /, 'SCHEMA_NOT_FOUND'],
  [/: Table .* does not exist$/, 'TABLE_NOT_FOUND'],
  [/: Column .* (does not exist|cannot be resolved)/, 'COLUMN_NOT_FOUND'],
  [/: Column .* is ambiguous/, 'AMBIGUOUS_NAME'],
  [/Unknown type: /, 'TYPE_NOT_FOUND'],
  [/must be an aggregate expression/, 'EXPRESSION_NOT_AGGREGATE'],
  [/Schema must be specified/, 'MISSING_SCHEMA_NAME'],
  [/^line \d+:\d+: Cannot cast /, 'TYPE_MISMATCH'],
  [/^Cannot cast /, 'INVALID_CAST_ARGUMENT'],
  [/^Division by zero/i, 'DIVISION_BY_ZERO'],
  [/overflow|out of range/i, 'NUMERIC_VALUE_OUT_OF_RANGE'],
  [/not (yet )?supported/, 'NOT_SUPPORTED'],
];

/** An error that only statements of Trino can have. */
export class TrinoError extends Error {
  override readonly name: TrinoErrorName;

  constructor(name: TrinoErrorName, message: string) {
    super(message);
    this.name = name;
  }
}

export function errorNamed(name: string): TrinoErrorName {
  return Object.hasOwn(CODES, name) ? (name as TrinoErrorName) : 'GENERIC_USER_ERROR';
}

/** The `error` field of a response. */
export interface QueryError {
  readonly message: string;
  readonly errorName: TrinoErrorName;
  readonly errorCode: number;
  readonly errorType: string;
  readonly errorLocation?: { readonly lineNumber: number; readonly columnNumber: number };
  readonly failureInfo: object;
}

/** Rethrows anything that is not a statement error. */
export function queryError(thrown: unknown): QueryError {
  if (!(thrown instanceof ServiceError || thrown instanceof TrinoError)) throw thrown;
  const { message } = thrown;
  const errorName = thrown instanceof TrinoError ? thrown.name : nameOf(thrown);
  const [errorCode, errorType] = CODES[errorName];
  const [, line, column] = /line (\d+):(\d+)/.exec(message) ?? [];
  const location = line !== undefined && {
    errorLocation: { lineNumber: Number(line), columnNumber: Number(column) },
  };
  const type = 'io.trino.spi.TrinoException';
  const failureInfo = { type, message, suppressed: [], stack: [], ...location };
  return { message, errorCode, errorName, errorType, ...location, failureInfo };
}

function nameOf({ name, message }: ServiceError): TrinoErrorName {
  if (name === 'ConflictException' && message.includes('already exists')) return 'ALREADY_EXISTS';
  const known = BY_SERVICE_ERROR[name];
  if (known !== undefined) return known;
  return BY_TEXT.find(([form]) => form.test(message))?.[1] ?? 'GENERIC_USER_ERROR';
}
