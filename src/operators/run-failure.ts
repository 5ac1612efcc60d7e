/**
 * Says why a statement or fragment failed. All code that reads or processes rows throws this error.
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
