/**
 * Writes records for which a stored row with the same key is no error. They take the usual path,
 * and those that the version rule rejects are written again:
 *
 *   skip      not at all
 *   replace   with the next version
 *   append    in a further slot
 *
 * A slot is a value of a hidden dimension, so storage and scans still see unique keys. An appended
 * row has an id in place of a version, from which its slots follow:
 *
 *   attempt   0      1     2             3             …
 *   slot      none   1.0   2.(id % 4)    3.(id % 16)
 *
 * Any n rows with one key thus take about log₄ n attempts, and slots in proportion to n. A row that
 * is sent again has the same id and tries the same slots, so it finds itself. A deletion may have
 * freed a slot before its own, so it is first looked for in all of them.
 *
 * Slots say nothing about order. That is kept in the hidden column `ts:arrival`.
 */

import { hash32 } from '../base/bytes/hash.ts';
import { larger } from '../base/numbers/arithmetic.ts';
import { SLOT_DIMENSION } from '../base/rows/names.ts';
import type { TableSchema } from '../catalog/api.ts';
import { hasEarlierAttempts } from '../host/network/sent-again.ts';
import { packStrings } from './batch/packed-strings.ts';
import { RecordBatch } from './batch/record-batch.ts';
import { Series, SeriesForm } from './batch/series.ts';
import { storedSeries } from './batch/stored-series.ts';
import type { RecordOutcome } from './record-outcomes.ts';

type Store = (batch: RecordBatch) => Promise<readonly RecordOutcome[]>;

/** Whether the batch can be stored as it is, which nearly all can. */
export function isPlainWrite(batch: RecordBatch, { kind }: TableSchema): boolean {
  if (batch.error !== undefined) return true;
  if (batch.hasKeyless || batch.settings.onConflict !== undefined) return false;
  return kind.storesRecordsAsGiven;
}

/** Returns the number to which the positions of an origin's records are added for their ids. */
function firstIdOf(origin: string): bigint {
  return (BigInt(hash32(origin) >>> 3) << 32n) | BigInt(hash32(origin, 1) >>> 0);
}

interface PendingRow {
  readonly row: number;
  readonly series: Series;
  /** Present if the row is appended. */
  readonly id: bigint | undefined;
}

const PACKED_SLOT = packStrings([SLOT_DIMENSION]);
const ID_BITS = 62;
/** A row gets beyond this level only among a billion others with its key. */
const PROBED_LEVELS = 16;

/** Hands out the ids and arrival times of the rows that one process appends. */
export class AppendCounters {
  readonly #newOrigin: () => string;
  #nextId: bigint | undefined;
  #nextArrival = 0n;

  constructor(newOrigin: () => string) {
    this.#newOrigin = newOrigin;
  }

  /** The batch is later than all before it, whatever the clock says. */
  take({ settings, position, records }: Pick<RecordBatch, 'settings' | 'position' | 'records'>) {
    const { origin, invocation, places, takenMs = 0 } = settings;
    const all = position.slice(0, records).map((each) => places?.[each] ?? each);
    const last = Math.max(0, ...all);
    const first = Math.min(last, ...all);
    this.#nextId ??= firstIdOf(this.#newOrigin());
    const firstId = origin || invocation ? firstIdOf(origin || `${invocation}`) : this.#nextId;
    this.#nextId += BigInt(last + 1);
    const arrival = larger(this.#nextArrival, BigInt(Math.floor(takenMs)) * 1_000_000n);
    this.#nextArrival = arrival + BigInt(last - first + 1);
    return { firstId, arrivalOffset: settings.arrivalOffset ?? arrival - firstId - BigInt(first) };
  }
}

interface Numbering {
  /** The id of the record at position 0. */
  readonly firstId: bigint;
  /** Undefined while members run that know neither hidden columns of appended rows nor probes. */
  readonly arrivalOffset: bigint | undefined;
}

export class ConflictingWrite {
  readonly #batch: RecordBatch;
  readonly #schema: TableSchema;
  readonly #numbering: Numbering;
  readonly #hasSlots: boolean;
  readonly #outcomes: RecordOutcome[] = [];

  constructor(batch: RecordBatch, schema: TableSchema, numbering: Numbering) {
    this.#batch = batch;
    this.#schema = schema;
    this.#numbering = numbering;
    this.#hasSlots = schema.dimensionId(SLOT_DIMENSION) !== undefined;
  }

  /** Resolves with the outcome of each record. One that is skipped counts as repeated. */
  async run(store: Store): Promise<readonly RecordOutcome[]> {
    let pending = this.#admitted(this.#numbering.firstId);
    const { isSentAgain, isKnownOrigin, fencingTokens } = this.#batch.settings;
    const mayRepeat = isSentAgain || isKnownOrigin || hasEarlierAttempts(fencingTokens);
    const canProbe = this.#hasSlots && this.#numbering.arrivalOffset !== undefined;
    if (canProbe && mayRepeat) pending = await this.#unstored(pending, store);
    for (let attempt = 0; pending.length > 0; attempt++) {
      const copy = this.#copy(pending, attempt);
      const outcomes = await store(copy).finally(() => copy.release());
      pending = pending.filter((each, at) => !this.#settle(each, outcomes[at]!));
    }
    return this.#outcomes;
  }

  /** Settles the appended rows that are in one of their slots, and returns all others. */
  async #unstored(rows: readonly PendingRow[], store: Store): Promise<readonly PendingRow[]> {
    let sought = rows.filter(({ id }) => id !== undefined);
    for (let level = 0; level < PROBED_LEVELS && sought.length > 0; level++) {
      const copy = this.#copy(sought, level);
      copy.settings.isProbe = true;
      const outcomes = await store(copy).finally(() => copy.release());
      sought = sought.filter((each, at) => {
        const outcome = outcomes[at]!;
        return outcome.kind !== 'repeated' || !this.#settle(each, outcome);
      });
    }
    return rows.filter(({ row }) => this.#outcomes[row] === undefined);
  }

  #admitted(firstId: bigint): readonly PendingRow[] {
    const batch = this.#batch;
    const { kind } = this.#schema;
    const appendsKeyless =
      batch.settings.onConflict === undefined
        ? kind.appendsRow({ hasDimensions: false })
        : this.#schema.hasOptionalKey;
    const [{ position }, { places }] = [batch, batch.settings];
    const pending: PendingRow[] = [];
    for (let row = 0; row < batch.records; row++) {
      const series = storedSeries(batch, row, this.#schema);
      if (typeof series === 'string') this.#outcomes[row] = { kind: 'rejected', reason: series };
      else if (kind.keepsEqualRows || (appendsKeyless && series.bytes === 0))
        pending.push({
          row,
          series,
          id: firstId + BigInt(places?.[position[row]!] ?? position[row]!),
        });
      else pending.push({ row, series, id: undefined });
    }
    return pending;
  }

  #copy(pending: readonly PendingRow[], attempt: number): RecordBatch {
    const batch = this.#batch;
    const { hasTime, fixedTime } = this.#schema.kind;
    const copy = RecordBatch.take(batch.database, batch.table);
    const settings = Object.assign(copy.settings, batch.settings);
    settings.expectsConflicts = settings.onConflict !== undefined;
    const { arrivalOffset } = this.#numbering;
    if (arrivalOffset === undefined) settings.source = '';
    // A further attempt gives the table its first slot, and with that an order of arrival.
    const hasArrival = this.#schema.hasArrival || (hasTime && attempt > 0);
    settings.arrivalOffset = hasArrival ? arrivalOffset : undefined;
    for (const { row, series, id } of pending) {
      // All rows of a lookup table without a key conflict, so they skip the shared slots.
      const level = !hasTime && series.bytes === 0 ? attempt + ID_BITS : attempt;
      const at = copy.addCopy(batch, row, id === undefined ? series : inSlot(series, id, level));
      if (fixedTime !== undefined) copy.time.i64[at] = fixedTime;
      if (id !== undefined) copy.version.i64[at] = ~id;
      settings.expectsConflicts ||= id !== undefined;
    }
    settings.isReported ||= settings.expectsConflicts;
    return copy;
  }

  /** Returns false if the row needs another attempt. */
  #settle({ row, id }: PendingRow, outcome: RecordOutcome): boolean {
    const { settings, version } = this.#batch;
    const isUnreported = outcome.kind === 'repeated' && !settings.isReported;
    this.#outcomes[row] = isUnreported ? { kind: 'memory' } : outcome;
    if (outcome.kind !== 'rejected' || outcome.existingVersion === undefined) return true;
    if (id !== undefined) return false;
    if (settings.onConflict === 'skip') this.#outcomes[row] = { kind: 'repeated' };
    if (settings.onConflict !== 'replace') return true;
    const next = outcome.existingVersion + 1n;
    if (BigInt.asIntN(64, next) !== next) return true;
    // If the caller retries the batch, the row then repeats itself instead of replacing itself.
    version.i64[row] = next;
    return false;
  }
}

function inSlot(series: Series, id: bigint, level: number): Series {
  if (level === 0) return series;
  const slot = `${level}.${BigInt.asUintN(2 * (level - 1), id).toString(36)}`;
  const form = SeriesForm.of(series.form.key + PACKED_SLOT);
  return new Series(form, series.packedValues + packStrings([slot]));
}
