/** The messages between the main thread and a request thread. */
import type { Socket } from 'node:net';
import type { CallToMain, CallToThread } from '../../api/api.ts';
import type { KeyPair } from '../../host/tls/certificate.ts';
import type { ExchangeToMain, ExchangeToThread } from '../../http/threads/exchange-messages.ts';

export interface RequestThreadSettings {
  /** Whether requests need a signature. */
  readonly verifies: boolean;
  readonly defaultRegion: string;
  /** Undefined for plain HTTP. */
  readonly keyPair: KeyPair | undefined;
  /** The limit of the main thread's series caches, which the thread's own must not exceed. */
  readonly cacheBytesMax: number;
  /** The memory of the server's manual clock; undefined if it uses the system clock. */
  readonly manualClock: Float64Array | undefined;
  readonly logsDebug: boolean;
}

export type LogLevel = 'debug' | 'warn' | 'error';

export type ToMain =
  | ExchangeToMain
  | CallToMain
  /** The number of connections that the thread has received, and that it has closed, so far. */
  | { readonly kind: 'connections'; readonly received: number; readonly closed: number }
  | {
      readonly kind: 'log';
      readonly level: LogLevel;
      readonly fields: object;
      readonly text: string;
    }
  /** The thread's metrics, in the text format of Prometheus. */
  | { readonly kind: 'metrics'; readonly text: string }
  | { readonly kind: 'drained' };

/** A connection is posted on its own. All other messages are posted in batches. */
export interface NewConnection {
  readonly socket: Socket;
  readonly isOverLimit: boolean;
}

export type ToThread =
  | ExchangeToThread
  | CallToThread
  | { readonly kind: 'key-pair'; readonly keyPair: KeyPair }
  | { readonly kind: 'scrape' }
  | { readonly kind: 'drain' };
