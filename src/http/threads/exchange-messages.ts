/**
 * The messages that carry one request from a request thread to the main thread, and its response
 * back. Small bodies take one message each way. Larger ones are streamed, with flow control:
 *
 *     request thread                         main thread
 *     request ─────────────────────────────►
 *             ◄───────────────────────────── read (up to this many bytes)
 *     body, body … ────────────────────────►
 *             ◄───────────────────────────── response, response …
 *     sent (this many bytes) ──────────────►
 *
 * Either side ends the exchange early with `close`.
 */
import type { IncomingHttpHeaders, OutgoingHttpHeader } from 'node:http';
import type { ResponseHeaders } from '../messages.ts';

export interface ForwardedHead {
  readonly method: string | undefined;
  readonly url: string | undefined;
  readonly headers: IncomingHttpHeaders;
  /** All values of each header; undefined unless a header is repeated. */
  readonly distinct: NodeJS.Dict<string[]> | undefined;
  readonly address: string | undefined;
  readonly isSecure: boolean;
}

export interface ResponseHead {
  readonly status: number;
  readonly reason: string | undefined;
  /** The arguments of setHeader(), which `headers` override. */
  readonly set: readonly (readonly [string, OutgoingHttpHeader])[];
  readonly headers: ResponseHeaders | undefined;
}

/** Each thread numbers its own exchanges. */
type OfExchange<Message> = Message & { readonly exchange: number };

export type ExchangeToMain = OfExchange<
  /** `body` is the whole body, or undefined if the main thread must ask for it. */
  | {
      readonly kind: 'request';
      readonly head: ForwardedHead;
      readonly body: Uint8Array | undefined;
    }
  /** The body has ended if `chunk` is undefined. */
  | { readonly kind: 'body'; readonly chunk: Uint8Array | undefined }
  | { readonly kind: 'sent'; readonly bytes: number }
  | { readonly kind: 'close' }
>;

export type ExchangeToThread = OfExchange<
  /** `untilBytes` counts from the start of the body. */
  | { readonly kind: 'read'; readonly untilBytes: number }
  | {
      readonly kind: 'response';
      /** Present in the first message. */
      readonly head: ResponseHead | undefined;
      readonly chunk: Uint8Array;
      readonly isLast: boolean;
    }
  | { readonly kind: 'allow-slow' }
  | { readonly kind: 'socket-timeout'; readonly ms: number }
  | { readonly kind: 'close' }
>;

/** Posts a message. The memory of the listed bytes moves with it. */
export type Send<Message> = (message: Message, memory?: readonly Uint8Array[]) => void;
