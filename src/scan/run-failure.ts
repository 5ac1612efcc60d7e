/**
 * Says why a statement or fragment failed. All code that reads or processes rows throws this error.
 */
export type RunFailureKind =
  | 'user'
  | 'out-of-memory'
  | 'out-of-disk'
  | 'cancelled'
  | 'internal'
  /** See TooManyGroups. */
  | 'too-many'
  /** The rows of an object must be read, which would block the main thread for too long. */
  | 'for-worker';

export class RunFailure extends Error {
  override readonly name = 'RunFailure';
  readonly kind: RunFailureKind;

  /** `text` is for the client if the kind is `user`, and for the log otherwise. */
  constructor(kind: RunFailureKind, text: string) {
    super(text);
    this.kind = kind;
  }
}

/** Ends a scan whose groups, rows or series exceed their limit. Its statement then starts again. */
export class TooManyGroups extends RunFailure {
  constructor() {
    super('too-many', 'a scan has found more than it may keep');
  }
}
