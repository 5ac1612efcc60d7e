/** Describes a string by the position of its UTF-8 bytes, so that reading it allocates nothing. */

/** A function that returns a span may reuse the object in its next call. */
export interface Utf8Span {
  readonly bytes: Uint8Array;
  readonly from: number;
  readonly length: number;
}
