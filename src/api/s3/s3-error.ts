/** Errors with S3's error codes and response format. */
import { ServiceError } from '../../base/errors.ts';
import { RETRY_AFTER_SECONDS } from '../../base/limits/requests.ts';
import { BucketError, type BucketErrorKind } from '../../substrate/buckets/api.ts';

const STATUS = {
  AccessControlListNotSupported: 400,
  AccessDenied: 403,
  AuthorizationHeaderMalformed: 400,
  BadDigest: 400,
  BucketAlreadyOwnedByYou: 409,
  BucketNotEmpty: 409,
  EntityTooLarge: 400,
  IncompleteBody: 400,
  InternalError: 500,
  InvalidAccessKeyId: 403,
  InvalidArgument: 400,
  InvalidBucketName: 400,
  InvalidPart: 400,
  InvalidPartOrder: 400,
  InvalidRange: 416,
  InvalidRequest: 400,
  InvalidStorageClass: 400,
  InvalidURI: 400,
  KeyTooLongError: 400,
  MalformedXML: 400,
  MethodNotAllowed: 405,
  NoSuchBucket: 404,
  NoSuchBucketPolicy: 404,
  NoSuchCORSConfiguration: 404,
  NoSuchKey: 404,
  NoSuchLifecycleConfiguration: 404,
  NoSuchTagSet: 404,
  NoSuchUpload: 404,
  NoSuchVersion: 404,
  NoSuchWebsiteConfiguration: 404,
  NotImplemented: 501,
  ObjectLockConfigurationNotFoundError: 404,
  PreconditionFailed: 412,
  ReplicationConfigurationNotFoundError: 404,
  RequestTimeTooSkewed: 403,
  ServerSideEncryptionConfigurationNotFoundError: 404,
  ServiceUnavailable: 503,
  SignatureDoesNotMatch: 403,
  SlowDown: 503,
} as const;

export type S3Code = keyof typeof STATUS;

export class S3Error extends Error {
  readonly code: S3Code;
  readonly headers: Readonly<Record<string, string>>;

  constructor(code: S3Code, message: string, headers: Readonly<Record<string, string>> = {}) {
    super(message);
    this.name = 'S3Error';
    this.code = code;
    this.headers = headers;
  }

  get status(): number {
    return STATUS[this.code];
  }
}

const CODE_OF_BUCKET_ERROR: Readonly<Record<BucketErrorKind, S3Code>> = {
  'no-bucket': 'NoSuchBucket',
  'no-file': 'NoSuchKey',
  refused: 'InvalidRequest',
  unavailable: 'ServiceUnavailable',
};

/** Maps a thrown value to an S3 error; undefined for internal server errors. */
export function s3ErrorOf(thrown: unknown): S3Error | undefined {
  if (thrown instanceof S3Error) return thrown;
  if (thrown instanceof BucketError) {
    return new S3Error(CODE_OF_BUCKET_ERROR[thrown.kind], thrown.message);
  }
  if (!(thrown instanceof ServiceError)) return undefined;
  const { name, message } = thrown;
  switch (name) {
    case 'AccessDeniedException':
      return new S3Error('AccessDenied', message);
    case 'MissingAuthenticationTokenException':
      return new S3Error('AccessDenied', 'Access Denied');
    case 'UnrecognizedClientException':
      return new S3Error(
        'InvalidAccessKeyId',
        'The AWS Access Key Id you provided does not exist in our records.',
      );
    case 'IncompleteSignatureException':
      return new S3Error('AuthorizationHeaderMalformed', message);
    case 'InvalidSignatureException':
      // The SDKs correct their clock when they get this code.
      return /^Signature (expired|not yet current)/.test(message)
        ? new S3Error('RequestTimeTooSkewed', message)
        : new S3Error('SignatureDoesNotMatch', message);
    case 'ThrottlingException':
      return new S3Error('SlowDown', message, { 'retry-after': `${RETRY_AFTER_SECONDS}` });
    case 'ServiceUnavailableException':
      return new S3Error('ServiceUnavailable', message);
    case 'RequestEntityTooLargeException':
      return new S3Error('EntityTooLarge', message);
    case 'InternalServerException':
      return undefined;
    default:
      return new S3Error('InvalidRequest', message);
  }
}
