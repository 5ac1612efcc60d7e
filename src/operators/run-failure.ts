/**
 * Defines the error that is thrown when a statement, or a part of it in another thread or process,
 * fails while it reads or processes rows. Its `kind` says why.
 */
export type RunFailureKind = 'user' | 'out-of-memory' | 'out-of-disk' | 'cancelled' | 'internal';

export class RunFailure extends Error {
  override readonly name = 'RunFailure';
  readonly kind: RunFailureKind;

  /** `text` is for the client if the kind is `user`, and for the log otherwise. */
  constructor(kind: RunFailureKind, text: string) {
    super(text);
    this.kind = kind;
  }
}
