/**
 * Sends records to a server as rows. Transient failures are retried, and each permanently rejected
 * record is reported with its reason.
 */
import type { BuiltRecord } from '../record-builder.ts';
import { type RowPart, RowParts } from './row-parts.ts';

/** The outcome of a send. Records that are neither duplicates nor rejected are new rows. */
export interface Sent {
  /** The number of duplicates of stored rows; 0 if the server does not report it. */
  readonly repeated: number;
  readonly refused: readonly Rejection[];
}

export interface Rejection {
  /** The index of the record among those sent. */
  readonly index: number;
  readonly reason: string;
}

/** The LoadRows result for one batch: its row outcomes, or an error. */
export interface PartOutcome {
  readonly Repeated?: number;
  readonly Rejected?: readonly { readonly Line: number; readonly Reason: string }[];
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
  /** Whether the records come from line protocol. */
  readonly isLines: boolean;
  /** Sends a LoadRows request and returns an outcome for each batch. */
  readonly post: (body: string) => Promise<readonly PartOutcome[]>;
  /** Waits before a retry, or throws if the error is permanent. */
  readonly pause: (error: Error) => Promise<void>;
}

/** A request is limited to 5 MB, and a character takes up to three bytes. */
const POSTED_CHARS_MAX = 1_500_000;

const encoder = new TextEncoder();

export class RowSender {
  readonly #options: SenderOptions;
  readonly #parts: RowParts;
  readonly #target: string;

  constructor(options: SenderOptions) {
    const { database, table, version: RecordVersion, load: LoadId } = options;
    const target = { TargetDatabaseName: database, TargetTableName: table, RecordVersion, LoadId };
    this.#options = options;
    this.#parts = new RowParts(options.isLines);
    this.#target = JSON.stringify(target).slice(0, -1);
  }

  /** Resolves when every record is stored or rejected. */
  async send(records: readonly BuiltRecord[]): Promise<Sent> {
    const sent: Sent[] = [];
    for (const parts of posted(this.#parts.of(records))) sent.push(await this.#sendParts(parts));
    const refused = sent.flatMap((each) => each.refused).sort((a, b) => a.index - b.index);
    return { repeated: sent.reduce((sum, each) => sum + each.repeated, 0), refused };
  }

  async #sendParts(parts: readonly RowPart[]): Promise<Sent> {
    const refused: Rejection[] = [];
    let repeated = 0;
    let isRetry = false;
    for (let open = parts; open.length > 0; ) {
      const outcomes = await this.#post(open);
      const again: RowPart[] = [];
      let failure = outcomes instanceof Error ? outcomes : undefined;
      for (const [at, part] of open.entries()) {
        const outcome = outcomes instanceof Error ? NO_OUTCOME : (outcomes[at] ?? NO_OUTCOME);
        const error = errorOf(outcome);
        if (error === undefined) {
          // On a retry, duplicates may be this import's own rows, stored by an attempt whose
          // response was lost.
          if (!isRetry) repeated += outcome.Repeated ?? 0;
          for (const { Line, Reason } of outcome.Rejected ?? []) {
            refused.push({ index: part.lines[Line - 1] ?? 0, reason: Reason });
          }
        } else if (error.name === 'ValidationException') {
          const all = part.lines.filter((index) => index !== undefined);
          refused.push(...all.map((index) => ({ index, reason: error.message })));
        } else {
          failure ??= error;
          again.push(part);
        }
      }
      if (failure !== undefined) await this.#options.pause(failure);
      open = again;
      isRetry = true;
    }
    return { repeated, refused };
  }

  async #post(parts: readonly RowPart[]): Promise<readonly PartOutcome[] | Error> {
    const texts = parts.map(({ model, rows }) => {
      const bytes = encoder.encode(rows).length;
      return `${this.#target},${model},"Bytes":${bytes}}\n${rows}`;
    });
    try {
      return await this.#options.post(texts.join(''));
    } catch (error) {
      return error as Error;
    }
  }
}

/** Groups batches into requests that stay within the size limit. */
function* posted(parts: readonly RowPart[]): Generator<readonly RowPart[]> {
  let some: RowPart[] = [];
  let chars = 0;
  for (const part of parts) {
    const { length } = part.rows;
    if (some.length > 0 && chars + length > POSTED_CHARS_MAX) {
      yield some;
      some = [];
      chars = 0;
    }
    some.push(part);
    chars += length;
  }
  if (some.length > 0) yield some;
}

const NO_OUTCOME: PartOutcome = {
  __type: 'InternalServerException',
  message: 'The answer has no outcome for some rows.',
};

function errorOf({ __type: type, message }: PartOutcome): Error | undefined {
  if (type === undefined) return undefined;
  const error = new Error(message);
  error.name = type.split('#').at(-1) ?? '';
  return error;
}
