/**
 * Tracks the progress of a batch load task. The bulk writer reports the outcome of a record long
 * after it was read, but a checkpoint may only count what is settled. The ledger therefore divides
 * the files into stretches, and adds a stretch to the totals when all its records are stored or
 * rejected:
 *
 *     stretches   ├── settled ──┼── settled ──┼── held ──┼── held ──┼── open ──►
 *                                             ▲ the position and the totals of a checkpoint
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { assertDefined } from '../../base/assert.ts';
import type { BatchLoadEntry, LoadPosition, LoadProgress } from '../../catalog/api.ts';
import { LoadErrors } from './load-errors.ts';

type Counts = { -readonly [Name in keyof LoadProgress]: LoadProgress[Name] };
type Lines = readonly [first: number, last: number];

/** A part of one file. */
class Stretch {
  readonly counts: Counts = {
    recordsProcessed: 0,
    recordsIngested: 0,
    parseFailures: 0,
    recordIngestionFailures: 0,
    fileFailures: 0,
    bytesMetered: 0,
  };
  readonly errors: { readonly reason: string; readonly lines: Lines }[] = [];
  /** For each row that spans several lines, maps its first line to its last. */
  readonly lastLines = new Map<number, number>();

  /** An estimate of the memory that it takes. */
  get bytes(): number {
    return ENTRY_BYTES * (1 + this.errors.length + this.lastLines.size);
  }
}

interface HeldStretch {
  readonly stretch: Stretch;
  /** Its end in the file. */
  readonly position: LoadPosition;
  /** The numbers of the task's records before it, and up to its end. They count from where it has resumed. */
  readonly from: number;
  readonly until: number;
  /** The line of each record (packLines). */
  readonly lines: Uint8Array;
  readonly bytes: number;
}

const ENTRY_BYTES = 100;
/** The size of the held stretches at which their records should be stored without further delay. */
const HELD_BYTES_MAX = 16 * 1024 * 1024;

export class LoadLedger {
  /** The counts, the errors and the end of the settled stretches. */
  readonly totals: Counts;
  readonly errors: LoadErrors;
  position: LoadPosition | undefined;
  /** Collects what is found while rows are read. */
  open = new Stretch();
  readonly #held: HeldStretch[] = [];
  #heldBytes = 0;
  #records = 0;
  #settledRecords = 0;
  /** The lines of the stretch that had the latest rejected record. */
  #unpacked: { readonly of: HeldStretch; readonly lines: Int32Array } | undefined;

  constructor({ progress, faults, place }: BatchLoadEntry) {
    this.totals = { ...progress };
    this.errors = new LoadErrors(faults);
    this.position = place;
  }

  get isFull(): boolean {
    return this.#heldBytes > HELD_BYTES_MAX;
  }

  /** Ends the open stretch, before its records are written. `lines` has the line of each of them. */
  hold(position: LoadPosition, lines: Int32Array): void {
    const { open: stretch } = this;
    const [from, packed] = [this.#records, packLines(lines)];
    const bytes = stretch.bytes + packed.length;
    this.#records += lines.length;
    stretch.counts.recordsIngested = lines.length;
    this.#held.push({ stretch, position, from, until: this.#records, lines: packed, bytes });
    this.#heldBytes += bytes;
    this.open = new Stretch();
    this.settle(this.#settledRecords);
  }

  /** Notes that a record of a held stretch is not stored. */
  reject(reason: string, record: number): void {
    let unpacked = this.#unpacked;
    if (unpacked === undefined || record < unpacked.of.from || record >= unpacked.of.until) {
      const found = this.#held.find(({ until }) => record < until);
      const of = assertDefined(found, 'the stretch of a rejected record');
      unpacked = { of, lines: unpackLines(of.lines) };
      this.#unpacked = unpacked;
    }
    const { stretch, from } = unpacked.of;
    const line = unpacked.lines[record - from]!;
    stretch.counts.recordsIngested--;
    stretch.counts.recordIngestionFailures++;
    stretch.errors.push({ reason, lines: [line, stretch.lastLines.get(line) ?? line] });
    this.#heldBytes += ENTRY_BYTES;
  }

  /** Notes that the first `records` records are stored or rejected. */
  settle(records: number): void {
    this.#settledRecords = records;
    while (this.#held[0] !== undefined && this.#held[0].until <= records) {
      const { stretch, position, bytes } = this.#held.shift()!;
      const { counts, errors } = stretch;
      for (const name of Object.keys(counts) as (keyof Counts)[]) this.totals[name] += counts[name];
      errors.sort((a, b) => a.lines[0] - b.lines[0]);
      for (const { reason, lines } of errors) this.errors.add(reason, position.key, lines);
      this.position = position;
      this.#heldBytes -= bytes + ENTRY_BYTES * counts.recordIngestionFailures;
    }
  }
}

/** The steps from line to line repeat, so that thousands of them take a few dozen bytes. */
function packLines(lines: Int32Array): Uint8Array {
  const steps = lines.map((line, at) => line - (at === 0 ? 0 : lines[at - 1]!));
  // A copy, because the result is a view of a much larger buffer.
  return new Uint8Array(deflateRawSync(steps, { level: 1 }));
}

function unpackLines(packed: Uint8Array): Int32Array {
  const lines = new Int32Array(new Uint8Array(inflateRawSync(packed)).buffer);
  for (let at = 1; at < lines.length; at++) lines[at]! += lines[at - 1]!;
  return lines;
}
