/** An error with an AWS IAM error code. */
export class IamError extends Error {
  override readonly name = 'IamError';
  readonly code: keyof typeof IAM_ERRORS;

  constructor(code: keyof typeof IAM_ERRORS, message: string) {
    super(message);
    this.code = code;
  }

  get status(): number {
    return IAM_ERRORS[this.code];
  }
}

/** The HTTP status of each error code. */
const IAM_ERRORS = {
  DeleteConflict: 409,
  EntityAlreadyExists: 409,
  InvalidInput: 400,
  LimitExceeded: 409,
  MalformedPolicyDocument: 400,
  NoSuchEntity: 404,
  ValidationError: 400,
} as const;
