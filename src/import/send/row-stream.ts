/**
 * Sends the batches of a large import as one LoadColumns stream, which lets the server write
 * objects directly (docs/reference/bulk-load.md#streams). The server reports outcomes long after it
 * has taken a batch. Until then, only the batch's place is kept, and a batch with rejected rows is
 * read again.
 */
import { assert } from '../../base/assert.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import type { ColumnBatch } from '../../codecs/columns/api.ts';
import type { NewRecord } from '../history/import-table.ts';
import type { Batch, ImportPosition, RejectedRow } from './batch.ts';
import { type BatchOutcome, errorOf, type SenderOptions, targetOf } from './row-sender.ts';
import type { DoneRows } from './write-batches.ts';

export interface StreamOptions {
  readonly sender: SenderOptions;
  /** A name that no other stream has. */
  readonly name: string;
  /** The position of the first batch. */
  readonly from: ImportPosition;
  /** Reads batches a second time. */
  readonly readAgain: (from: ImportPosition) => AsyncGenerator<Batch>;
  /** After it has aborted, no further batches are sent, and the others are completed. */
  readonly signal: AbortSignal;
  readonly onDone: (rows: DoneRows) => void;
  /**
   * The records of its files, if they replace earlier imports. The stream then stores all its rows
   * or none, also if its signal aborts.
   */
  readonly replacing?: readonly NewRecord[];
}

/** Thrown if the server has ended the stream. Batches that were not reported as done may be lost. */
export class StreamEnded extends Error {
  override readonly name = 'StreamEnded';
  override readonly cause: Error;
  /** The number of rows that were sent, but not reported. Some of them may be stored. */
  readonly unreported: number;

  constructor(cause: Error, unreported: number) {
    super(cause.message);
    this.cause = cause;
    this.unreported = unreported;
  }
}

interface HeldBatch extends Pick<Batch, 'place' | 'records' | 'faults' | 'empty'> {
  /** The number of the stream's rows up to its end. */
  readonly until: number;
}

/** A request is sent when it has this size. With one more batch, it stays below the limit of 5 MB. */
const REQUEST_BYTES = 3_000_000;
const REQUEST_BYTES_MAX = 4_800_000;

const encoder = new TextEncoder();

export class RowStream {
  readonly #options: StreamOptions;
  readonly #header: object;
  readonly #held: HeldBatch[] = [];
  /** The parts of the next request. */
  #parts: Uint8Array[] = [];
  #body = new Uint8Array();
  #sequence = 0;
  #rows = 0;
  #reportedRows = 0;
  #done = 0;
  #repeated = 0;
  #received = 0;
  /** The reasons for rows whose batch has not been reported. */
  readonly #reasons = new Map<number, string>();
  #again: { readonly file: number; readonly batches: AsyncGenerator<Batch> } | undefined;
  #lastPlace: ImportPosition;

  constructor(options: StreamOptions) {
    this.#options = options;
    this.#header = { Stream: options.name, ...targetOf(options.sender) };
    this.#lastPlace = options.from;
  }

  /** Resolves with false if the server does not take a stream. One that replaces files rejects then. */
  async open(): Promise<boolean> {
    const { sender, replacing: Replacing } = this.#options;
    const body = this.#bodyOf([this.#poll({ Sequence: 0, Replacing })]);
    if (Replacing) return (await this.#post(body)).Done === 0;
    try {
      const [outcome] = await sender.post(body);
      return outcome?.Done === 0;
    } catch {
      return false;
    }
  }

  /** Resolves when every batch that it has read is done. Rejects with StreamEnded, among others. */
  async send(batches: AsyncIterable<Batch>): Promise<void> {
    let sending: Promise<void> = Promise.resolve();
    const sendParts = async (isLast: boolean): Promise<void> => {
      await sending;
      sending = this.#exchange(this.#parts.splice(0), this.#sequence, isLast);
      // A failure is thrown when the next request is due.
      sending.catch(() => {});
    };
    let hasAll = false;
    try {
      for await (const batch of batches) {
        for (const part of batch.columns) {
          if (this.#bytes + part.bytes.length > REQUEST_BYTES_MAX) await sendParts(false);
          this.#add(part);
        }
        const { place, records, faults, empty } = batch;
        this.#rows += records;
        this.#held.push({ place, records, faults, empty, until: this.#rows });
        if (this.#options.signal.aborted) break;
        if (this.#bytes >= REQUEST_BYTES) await sendParts(false);
      }
      hasAll = !this.#options.signal.aborted;
    } finally {
      // The rows before a file that cannot be read are stored, so that the import resumes there.
      if (hasAll || !this.#options.replacing) await sendParts(true).then(() => sending);
      else
        await sending.then(
          () => this.#cancel(),
          () => this.#cancel(),
        );
      await this.#again?.batches.return(undefined);
    }
  }

  get #bytes(): number {
    return sumOf(this.#parts, ({ length }) => length);
  }

  #add({ bytes, origin }: ColumnBatch): void {
    const header = { ...this.#header, ...origin, Sequence: this.#sequence++, Bytes: bytes.length };
    this.#parts.push(encoder.encode(`${JSON.stringify(header)}\n`), bytes);
  }

  #poll(members: { readonly Sequence: number; readonly [name: string]: unknown }): Uint8Array {
    const header = { ...this.#header, Received: this.#received, Bytes: 0, ...members };
    return encoder.encode(`${JSON.stringify(header)}\n`);
  }

  /** If the request fails, the server drops the stream after a while. */
  async #cancel(): Promise<void> {
    const body = this.#bodyOf([this.#poll({ Sequence: this.#sequence, IsCancelled: true })]);
    await this.#options.sender.post(body).catch(() => {});
  }

  /** Sends the parts, and asks until the server takes more, or has finished. */
  async #exchange(parts: Uint8Array[], sequence: number, isLast: boolean): Promise<void> {
    for (let isOver = false; !isOver;) {
      const body = this.#bodyOf([
        ...parts.splice(0),
        this.#poll({ Sequence: sequence, IsLast: isLast }),
      ]);
      const progress = await this.#post(body);
      const { Done = 0, Repeated = 0, Rejected = [], IsBusy } = progress;
      for (const { Row, Reason } of Rejected) this.#reasons.set(Row, Reason);
      this.#received += Rejected.length;
      this.#done = Math.max(this.#done, Done);
      while (this.#held[0] !== undefined && this.#held[0].until <= this.#done)
        await this.#report(this.#held.shift()!, Repeated);
      isOver = !IsBusy && !(isLast && this.#held.length > 0);
    }
  }

  /** Only one request is under way at a time, so all share their memory, and leave no garbage. */
  #bodyOf(parts: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
    const bytes = sumOf(parts, ({ length }) => length);
    if (bytes > this.#body.length) this.#body = new Uint8Array(Math.max(bytes, REQUEST_BYTES_MAX));
    let end = 0;
    for (const part of parts) {
      this.#body.set(part, end);
      end += part.length;
    }
    return this.#body.subarray(0, end);
  }

  /** A request can be sent any number of times, because its batches are numbered. */
  async #post(body: Uint8Array<ArrayBuffer>): Promise<BatchOutcome> {
    const { post, pause } = this.#options.sender;
    for (;;) {
      const outcomes = await post(body).catch(pause);
      if (outcomes === undefined) continue;
      const error = outcomes.map(errorOf).find(Boolean);
      if (error === undefined && outcomes.at(-1)?.Done !== undefined) return outcomes.at(-1)!;
      const cause = error ?? new Error('The response does not say which rows are done.');
      throw new StreamEnded(cause, this.#rows - this.#reportedRows);
    }
  }

  /** The server counts repeated rows for the whole stream, so each batch takes what it can hold. */
  async #report(held: HeldBatch, allRepeated: number): Promise<void> {
    const { place, records, faults, empty, until } = held;
    const refused = await this.#refusedIn(held);
    const repeated = Math.min(allRepeated - this.#repeated, records - refused.length);
    this.#repeated += repeated;
    this.#reportedRows = until;
    this.#lastPlace = place;
    const rejected = [...faults, ...refused].sort((a, b) => a.source.line - b.source.line);
    const stored = records - refused.length - repeated;
    this.#options.onDone({ place, stored, repeated, rejected, empty });
  }

  async #refusedIn({ place, records, until }: HeldBatch): Promise<readonly RejectedRow[]> {
    const refused: { row: number; reason: string }[] = [];
    for (let row = 0; row < records && this.#reasons.size > 0; row++) {
      const reason = this.#reasons.get(until - records + row);
      if (reason !== undefined) refused.push({ row, reason });
    }
    if (refused.length === 0) return [];
    for (const { row } of refused) this.#reasons.delete(until - records + row);
    const { columns, sourceOf } = await this.#batchEndingAt(place);
    const ids = columns.flatMap((each) => [...each.ids]);
    assert(ids.length === records, 'a file that is read again has the same batches');
    return refused.map(({ row, reason }) => ({ source: sourceOf(ids[row]!), reason }));
  }

  /** Batches have the same bounds only if their file is read from the same position. */
  async #batchEndingAt(place: ImportPosition): Promise<Batch> {
    const { from, readAgain } = this.#options;
    const { file } = this.#lastPlace;
    if (this.#again?.file !== file) {
      await this.#again?.batches.return(undefined);
      this.#again = { file, batches: readAgain(file === from.file ? from : { file, rows: 0 }) };
    }
    for (;;) {
      const { value: batch, done } = await this.#again.batches.next();
      assert(!done, 'a file that is read again has the same batches');
      if (batch.place.file === place.file && batch.place.rows === place.rows) return batch;
    }
  }
}
