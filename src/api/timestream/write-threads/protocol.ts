/** The messages between the main thread and the threads that decode WriteRecords. */
import type { ServiceErrorName } from '../../../base/errors.ts';
import type { Principal, SignedRequest } from '../../../http/sigv4/sigv4.ts';
import type { DecodedMemory } from '../../../ingest/api.ts';
import type { NewWords } from './words.ts';

export interface WriteThreadSettings {
  /** Whether requests need a signature. */
  readonly verifies: boolean;
  /** The limit of the caches in the main thread, which the thread's own must not exceed. */
  readonly cacheBytesMax: number;
}

/** The message that makes a thread empty its caches and number its words from the start. */
export const CLEAR_CACHES = 'clear-caches';

/** Shared memory for one request at a time. */
export interface SlotMemory {
  readonly body: SharedArrayBuffer;
  readonly decoded: DecodedMemory;
  /** Holds WORD_NUMBERS numbers of 32 bits. */
  readonly numbers: SharedArrayBuffer;
}

/** User keys change at run time, so only the main thread knows them all. */
export interface ClaimedKey {
  readonly id: string;
  readonly secret: string;
}

export interface DecodeOrder {
  readonly slotId: number;
  /** The slot's memory, if it is new to the thread or has changed. */
  readonly memory: SlotMemory | undefined;
  readonly bodyBytes: number;
  /** The access key that the request names; undefined when it needs none. */
  readonly key: ClaimedKey | undefined;
  readonly head: Omit<SignedRequest, 'body'>;
}

export type DecodeResult = {
  readonly slotId: number;
  /** Bytes by which the request has grown the thread's caches. */
  readonly cachedBytes: number;
} & (
  | DecodedHead
  /** The request has an unusual form, and needs the general reader. */
  | { readonly kind: 'unread'; readonly principal: Principal | undefined }
  | {
      readonly kind: 'refused';
      readonly name: ServiceErrorName;
      readonly message: string;
    }
);

/** The part of a decoded request that is not in the slot's shared memory. */
export interface DecodedHead {
  readonly kind: 'decoded';
  readonly principal: Principal | undefined;
  readonly databaseName: string;
  readonly tableName: string;
  readonly records: number;
  readonly cellCount: number;
  readonly texts: readonly string[];
  /** New memory for the cells, if the old one was too small. */
  readonly cells: ArrayBufferLike | undefined;
  readonly words: NewWords | undefined;
}
