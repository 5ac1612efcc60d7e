/**
 * The messages with which a request thread has the main thread do the serial part of a Timestream
 * request: storing the rows of a write, or taking the snapshot for a small query.
 *
 * The main thread checks the access key and the policies for every call. It declines a call if
 * anything is unusual. The request thread then forwards the whole request, so that errors have only
 * one source.
 */
import type { SigningKey } from '../../../access/api.ts';
import type { Origin } from '../../../base/caller.ts';
import type { ServiceError } from '../../../base/errors.ts';
import type { SlabHandle } from '../../../memory/api.ts';
import type {
  KeptResult,
  LentSnapshot,
  SnapshotLoan,
  TableCopy,
} from '../../../query/execute/api.ts';
import type { DecodedMemory } from '../write-records/decoded-write.ts';
import type { NewWords } from './words.ts';

/** The client of a request whose signature has been verified. */
export interface Sender extends Origin {
  /** Undefined if requests need no signature. */
  readonly accessKeyId: string | undefined;
  /** The version of the keys with which the signature was verified. */
  readonly keysVersion: number;
  /** The header X-Forwarded-For. */
  readonly forwardedFor: string | undefined;
  readonly requestId: string;
}

/** Shared memory for one write at a time. */
export interface SlotMemory {
  readonly body: SharedArrayBuffer;
  readonly decoded: DecodedMemory;
  /** Holds WORD_NUMBERS numbers of 32 bits. */
  readonly numbers: SharedArrayBuffer;
}

/** The part of a decoded write that is not in its slot. */
export interface FilledSlot {
  readonly slot: number;
  /** Undefined if the main thread already has the slot's current memory. */
  readonly memory: SlotMemory | undefined;
  readonly bodyBytes: number;
  readonly databaseName: string;
  readonly tableName: string;
  readonly records: number;
  readonly cellCount: number;
  readonly texts: readonly string[];
  readonly words: NewWords | undefined;
  /** Bytes by which the thread's caches have grown since its previous write. */
  readonly cachedBytes: number;
}

/** What a client's headers say about its write. */
export interface WriteOptions {
  readonly isSentAgain: boolean;
  readonly invocation?: number;
  readonly fencingTokens: string;
  /** Whether the client asked for the number of records that were already stored. */
  readonly countsRepeated: boolean;
}

type SentError = Pick<ServiceError, 'name' | 'message' | 'detail'>;

export interface WriteResponse {
  /** Undefined if the write has failed. */
  readonly body: string | undefined;
  readonly error: SentError | undefined;
  readonly repeated: number | undefined;
}

/** The input and the output of each kind of call. */
export interface Calls {
  write: { input: FilledSlot & WriteOptions; output: WriteResponse };
  /** The table that a statement reads, if its plan is cached. */
  table: { input: string; output: TableCopy };
  snapshot: { input: SnapshotLoan; output: LentSnapshot };
}

export type Call = {
  [Kind in keyof Calls]: {
    readonly kind: Kind;
    readonly call: number;
    readonly sender: Sender;
    readonly input: Calls[Kind]['input'];
  };
}[keyof Calls];

export type CallToMain =
  | Call
  | { readonly kind: 'release'; readonly queryId: string; readonly result: KeptResult | undefined }
  /** Confirms `clear-caches`. Words are numbered from the start again. */
  | { readonly kind: 'caches-cleared' };

export type CallToThread =
  /** `output` is undefined if the call is declined. */
  | { readonly kind: 'output'; readonly call: number; readonly output: unknown }
  /** The call has waited for other members in vain, as the forwarded request would once more. */
  | { readonly kind: 'unavailable'; readonly call: number; readonly message: string }
  | {
      readonly kind: 'keys';
      readonly version: number;
      readonly keys: ReadonlyMap<string, SigningKey>;
    }
  | { readonly kind: 'slabs'; readonly slabs: readonly SlabHandle[] }
  | { readonly kind: 'clear-caches' };
