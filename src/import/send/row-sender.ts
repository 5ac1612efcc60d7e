/**
 * Sends column batches with LoadColumns. Transient failures are retried, and each permanently
 * rejected record is reported with its reason.
 */
import { joined } from '../../base/bytes/bytes.ts';
import type { ColumnBatch } from '../../codecs/columns/api.ts';

/** The outcome of a send. Records that are neither duplicates nor rejected are new rows. */
export interface Sent {
  /** The number of duplicates of stored rows; 0 if the server does not report it. */
  readonly repeated: number;
  readonly refused: readonly Rejection[];
}

export interface Rejection {
  /** The id of the row in its column batch. */
  readonly id: number;
  readonly reason: string;
}

/** The LoadColumns result for one batch: its row outcomes, or an error. */
export interface BatchOutcome {
  readonly Repeated?: number;
  readonly Rejected?: readonly { readonly Row: number; readonly Reason: string }[];
  /** These two are the progress of a stream. */
  readonly Done?: number;
  readonly IsBusy?: boolean;
  readonly __type?: string;
  readonly message?: string;
}

export interface SenderOptions {
  readonly database: string;
  readonly table: string;
  /** The version of all records; by default the service chooses it. */
  readonly version?: number | undefined;
  /** The import's load id, by which its rows can later be deleted. */
  readonly load?: string | undefined;
  /** Whether old rows are stored even if the table has no magnetic store writes. */
  readonly isHistory?: boolean;
  /** Sends a LoadColumns request and returns an outcome for each batch. */
  readonly post: (body: Uint8Array<ArrayBuffer>) => Promise<readonly BatchOutcome[]>;
  /** Waits before a retry, or throws if the error is permanent. */
  readonly pause: (error: Error) => Promise<void>;
}

/** Batches share a request up to this size, which is well below the limit of 5 MB. */
const REQUEST_BYTES = 1_500_000;

const encoder = new TextEncoder();

export class RowSender {
  readonly #options: SenderOptions;
  readonly #target: object;

  constructor(options: SenderOptions) {
    this.#options = options;
    this.#target = targetOf(options);
  }

  /** Resolves when every record is stored or rejected. */
  async send(batches: readonly ColumnBatch[]): Promise<Sent> {
    const sent: Sent[] = [];
    for (const some of requestsOf(batches)) sent.push(await this.#sendRequest(some));
    const refused = sent.flatMap((each) => each.refused).sort((a, b) => a.id - b.id);
    return { repeated: sent.reduce((sum, each) => sum + each.repeated, 0), refused };
  }

  async #sendRequest(batches: readonly ColumnBatch[]): Promise<Sent> {
    const refused: Rejection[] = [];
    let repeated = 0;
    let isRetry = false;
    for (let open = batches; open.length > 0;) {
      const outcomes = await this.#post(open);
      const again: ColumnBatch[] = [];
      let failure = outcomes instanceof Error ? outcomes : undefined;
      for (const [at, batch] of open.entries()) {
        const outcome = outcomes instanceof Error ? NO_OUTCOME : (outcomes[at] ?? NO_OUTCOME);
        const error = errorOf(outcome);
        if (error === undefined) {
          // On a retry, duplicates may be this import's own rows, stored by an attempt whose
          // response was lost.
          if (!isRetry) repeated += outcome.Repeated ?? 0;
          for (const { Row, Reason } of outcome.Rejected ?? []) {
            refused.push({ id: batch.ids[Row] ?? 0, reason: Reason });
          }
        } else if (error.name === 'ValidationException') {
          for (const id of batch.ids) refused.push({ id, reason: error.message });
        } else {
          failure ??= error;
          again.push({
            ...batch,
            ...(batch.origin && { origin: { ...batch.origin, IsKnown: true } }),
          });
        }
      }
      if (failure !== undefined) await this.#options.pause(failure);
      open = again;
      isRetry = true;
    }
    return { repeated, refused };
  }

  async #post(batches: readonly ColumnBatch[]): Promise<readonly BatchOutcome[] | Error> {
    const chunks = batches.flatMap(({ bytes, origin }) => [
      encoder.encode(`${JSON.stringify({ ...this.#target, ...origin, Bytes: bytes.length })}\n`),
      bytes,
    ]);
    try {
      return await this.#options.post(joined(chunks));
    } catch (error) {
      return error as Error;
    }
  }
}

/** Returns the members that the header of every batch has. */
export function targetOf({ database, table, version, load, isHistory }: SenderOptions): object {
  return {
    TargetDatabaseName: database,
    TargetTableName: table,
    RecordVersion: version,
    LoadId: load,
    IsHistory: isHistory,
  };
}

/** Groups batches into requests that stay within the size limit. */
function* requestsOf(batches: readonly ColumnBatch[]): Generator<readonly ColumnBatch[]> {
  let some: ColumnBatch[] = [];
  let size = 0;
  for (const batch of batches) {
    const { length } = batch.bytes;
    if (some.length > 0 && size + length > REQUEST_BYTES) {
      yield some;
      some = [];
      size = 0;
    }
    some.push(batch);
    size += length;
  }
  if (some.length > 0) yield some;
}

const NO_OUTCOME: BatchOutcome = {
  __type: 'InternalServerException',
  message: 'The response has no outcome for some rows.',
};

export function errorOf({ __type: type, message }: BatchOutcome): Error | undefined {
  if (type === undefined) return undefined;
  const error = new Error(message);
  error.name = type.split('#').at(-1) ?? '';
  return error;
}
