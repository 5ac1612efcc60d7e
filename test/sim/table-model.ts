/**
 * The rows that a table must hold under the version rule of WriteRecords: for each key, the record
 * with the highest version, and the first one among equal versions. Retention determines which
 * timestamps are accepted and visible.
 *
 * In two cases the model has incomplete knowledge and accepts either outcome. The first is which
 * generation received a row that was written while its tile changed; this determines whether the
 * version rule applies immediately or later. The second is rows that were once past the retention
 * period (`gone`). They are dropped eventually, so a longer retention may or may not bring them
 * back. They are never overwritten, but statements change them as long as they are stored.
 */
import { isSameValue, keyOf, rowOf, rowText, type SimRecord } from './sim-record.ts';

const HOUR = 3_600_000_000_000n;
const MINUTE = 60_000_000_000n;

/** How long deleted rows can be restored. */
const DELETED_KEPT = 24n * HOUR;

type Holds = (record: SimRecord) => boolean;

/** What a statement does to the rows for which its condition holds. */
export type RowChange = { readonly holds: Holds } & (
  | { readonly kind: 'delete' | 'undelete' }
  | { readonly kind: 'update'; readonly update: (record: SimRecord) => SimRecord }
);

export interface TableRules {
  readonly memoryHours: number;
  readonly magneticDays: number;
  readonly magneticWrites: boolean;
}

export interface Rejection {
  readonly index: number;
  readonly reason: string;
  readonly existingVersion: bigint | undefined;
}

interface Row {
  winner: SimRecord;
  /** All accepted versions of the row; the version rule keeps one of them. */
  readonly taken: SimRecord[];
  /** The record that each generation has for the key; undefined when that is not known. */
  generations: Map<number, SimRecord> | undefined;
}

interface DeletedRow {
  readonly record: SimRecord;
  readonly atNanos: bigint;
  isDoubtful: boolean;
}

type GenerationOf = (record: SimRecord) => number | undefined;

export class TableModel {
  rules: TableRules;
  readonly #rows = new Map<string, Row>();
  /** For each key that has expired, the records of which a longer retention may show one. */
  readonly #gone = new Map<string, readonly SimRecord[]>();
  /** For each key the rows that have been deleted, the latest first. */
  readonly #deleted = new Map<string, readonly DeletedRow[]>();

  constructor(rules: TableRules) {
    this.rules = rules;
  }

  get rows(): readonly SimRecord[] {
    return [...this.#rows.values()].map(({ winner }) => winner);
  }

  isUsable(record: SimRecord): boolean {
    return !this.#gone.has(keyOf(record));
  }

  isLate({ time }: SimRecord, nowNanos: bigint): boolean {
    return this.rules.magneticWrites && time < nowNanos - BigInt(this.rules.memoryHours) * HOUR;
  }

  isOutside({ time }: SimRecord, nowNanos: bigint): boolean {
    const { memoryHours, magneticDays, magneticWrites } = this.rules;
    const hours = memoryHours + (magneticWrites ? magneticDays * 24 : 0);
    return time < nowNanos - BigInt(hours) * HOUR - 25n * MINUTE || time >= nowNanos + 15n * MINUTE;
  }

  /**
   * Applies a request and its response, and returns the violations in the response. `generationOf`
   * returns the generation that received a record, or undefined if unknown.
   */
  written(
    records: readonly SimRecord[],
    rejected: readonly Rejection[],
    around: { readonly nowNanos: bigint; readonly generationOf: GenerationOf },
  ): string[] {
    const faults: string[] = [];
    const byIndex = new Map(rejected.map((one) => [one.index, one]));
    for (const [index, record] of records.entries()) {
      const rejection = byIndex.get(index);
      const fault = this.#judge(record, rejection, around);
      if (fault !== undefined) faults.push(`${index} ${keyOf(record)}: ${fault}`);
    }
    return faults;
  }

  /**
   * Applies a load and its report, and returns the violations in the report. Unlike a request, a
   * load compares every row with the one that the table has, whether that is hot or sealed.
   */
  loaded(records: readonly SimRecord[], rejected: readonly Rejection[], nowNanos: bigint) {
    const reasons = new Map(rejected.map(({ index, reason }) => [index, reason]));
    return records.flatMap((record, index) => {
      const held = this.#rows.get(keyOf(record))?.winner;
      const isRefused = this.isOutside(record, nowNanos) || (held && isLosing(record, held));
      if (!isRefused) this.#take(record, undefined);
      const fault = `${index} ${keyOf(record)}: ${reasons.get(index) ?? 'should be rejected'}`;
      return Boolean(isRefused) === reasons.has(index) ? [] : fault;
    });
  }

  #judge(
    record: SimRecord,
    rejection: Rejection | undefined,
    around: { readonly nowNanos: bigint; readonly generationOf: GenerationOf },
  ): string | undefined {
    if (this.isOutside(record, around.nowNanos)) {
      const isRight = rejection !== undefined && /outside the time range/.test(rejection.reason);
      return isRight ? undefined : `is outside the window, but: ${rejection?.reason}`;
    }
    const row = this.#rows.get(keyOf(record));
    const generation = around.generationOf(record);
    if (rejection !== undefined) {
      if (this.isLate(record, around.nowNanos)) return `is late, but rejected: ${rejection.reason}`;
      return this.#rightlyRejected(record, rejection, { row, generation });
    }
    const held = generation === undefined ? undefined : row?.generations?.get(generation);
    const isLoser = held !== undefined && isLosing(record, held);
    if (isLoser && !this.isLate(record, around.nowNanos)) return 'should have been rejected';
    this.#take(record, isLoser ? 'unknown' : generation);
    return undefined;
  }

  #rightlyRejected(
    record: SimRecord,
    { reason, existingVersion }: Rejection,
    { row, generation }: { readonly row: Row | undefined; readonly generation: number | undefined },
  ): string | undefined {
    if (row === undefined) return `is new, but rejected: ${reason}`;
    const isLower = /^The record version \d+ is lower than the existing version \d+\./.test(reason);
    if (!isLower && !/^A record already exists/.test(reason)) return `rejected: ${reason}`;
    const isKnown = generation !== undefined && row.generations !== undefined;
    const held = isKnown ? row.generations?.get(generation) : undefined;
    if (isKnown && held === undefined) return `rejected by a generation without it: ${reason}`;
    const same = (held === undefined ? row.taken : [held]).filter(
      ({ version }) => version === existingVersion,
    );
    if (same.length === 0) return `rejected for version ${existingVersion}, which is not there`;
    const isRight = same.some(
      (rival) => isLosing(record, rival) && isLower === record.version < rival.version,
    );
    return isRight ? undefined : `should not be rejected, or not so: ${reason}`;
  }

  #take(record: SimRecord, generation: number | 'unknown' | undefined): void {
    const key = keyOf(record);
    const row = this.#rows.get(key);
    if (row === undefined) {
      this.#gone.delete(key);
      const generations = new Map(typeof generation === 'number' ? [[generation, record]] : []);
      this.#rows.set(key, {
        winner: record,
        taken: [record],
        generations: generation === undefined ? undefined : generations,
      });
      return;
    }
    row.taken.push(record);
    if (record.version > row.winner.version) row.winner = record;
    if (generation === undefined) row.generations = undefined;
    else if (generation !== 'unknown') row.generations?.set(generation, record);
  }

  /**
   * Applies a request that got no response. The table's contents show which records were stored.
   */
  unanswered(records: readonly SimRecord[], found: ReadonlySet<string>, nowNanos: bigint): void {
    for (const record of records) {
      if (this.isOutside(record, nowNanos)) continue;
      if (found.has(rowText(rowOf(record)))) this.#take(record, undefined);
      // The record may be stored but invisible, because its version is lower.
      else if (this.#rows.has(keyOf(record))) this.#rows.get(keyOf(record))!.taken.push(record);
    }
  }

  /**
   * Applies a statement, and returns the number of visible rows that it changes. `found` has all
   * rows of the table after the statement, as strings.
   */
  changed(change: RowChange, nowNanos: bigint, found: ReadonlySet<string>): number {
    this.#changeExpired(change, nowNanos);
    if (change.kind === 'update') return this.#update(change.holds, change.update);
    if (change.kind === 'delete') return this.#delete(change.holds, nowNanos);
    return this.#undelete(change.holds, nowNanos, found);
  }

  /**
   * Applies a statement that got no response and has changed no visible row. It may or may not have
   * changed expired rows, so both outcomes are accepted from now on.
   */
  perhapsChanged(change: RowChange, nowNanos: bigint): void {
    const before = [...this.#gone];
    this.#changeExpired(change, nowNanos);
    for (const [key, records] of before) this.#addGone(key, records);
  }

  #changeExpired(change: RowChange, nowNanos: bigint): void {
    const { holds } = change;
    if (change.kind === 'undelete') {
      const kept = this.#kept(nowNanos);
      // These rows also stay among the deleted ones, because their keys may be in use.
      for (const { record } of [...this.#deleted.values()].flat())
        if (record.time < kept && holds(record)) this.#addGone(keyOf(record), [record]);
      return;
    }
    for (const [key, records] of this.#gone) {
      const selected = records.filter(holds);
      const others = records.filter((record) => !holds(record));
      const updated = change.kind === 'update' ? selected.map(change.update) : [];
      this.#gone.set(key, [...others, ...updated]);
      if (change.kind !== 'delete') continue;
      for (const record of selected)
        this.#addDeleted(key, { record, atNanos: nowNanos, isDoubtful: true });
    }
  }

  #addGone(key: string, records: readonly SimRecord[]): void {
    this.#gone.set(key, [...new Set([...(this.#gone.get(key) ?? []), ...records])]);
  }

  #addDeleted(key: string, row: DeletedRow): void {
    this.#deleted.set(key, [row, ...(this.#deleted.get(key) ?? [])]);
  }

  /** Applies a DELETE. A later write with the key of a deleted row creates a new row. */
  #delete(holds: Holds, nowNanos: bigint): number {
    let rows = 0;
    for (const [key, { winner }] of this.#rows) {
      if (!holds(winner)) continue;
      this.#rows.delete(key);
      this.#addDeleted(key, { record: winner, atNanos: nowNanos, isDoubtful: false });
      rows++;
    }
    return rows;
  }

  /**
   * Applies an UNDELETE. Rows that were deleted long ago, or were once past the retention period,
   * may or may not be restored. A row whose key is in use stays restorable.
   */
  #undelete(holds: Holds, nowNanos: bigint, found: ReadonlySet<string>): number {
    let rows = 0;
    for (const [key, versions] of this.#deleted) {
      if (this.#rows.has(key)) continue;
      const restored = versions.find(({ record, atNanos, isDoubtful }) => {
        if (record.time < this.#kept(nowNanos) || !holds(record)) return false;
        const isCertain = !isDoubtful && nowNanos - atNanos < DELETED_KEPT;
        return isCertain || found.has(rowText(rowOf(record)));
      });
      if (restored === undefined) continue;
      this.#deleted.set(
        key,
        versions.filter((row) => row !== restored),
      );
      this.#take(restored.record, undefined);
      rows++;
    }
    return rows;
  }

  /** Applies an UPDATE. The rows keep their versions. */
  #update(holds: Holds, change: (record: SimRecord) => SimRecord): number {
    const rows = [...this.#rows.values()].filter(({ winner }) => holds(winner));
    for (const row of rows) {
      row.winner = change(row.winner);
      row.taken.splice(0, row.taken.length, row.winner);
      row.generations = undefined;
    }
    return rows.length;
  }

  /** Forgets the generations after a restart, or after anything else that makes them unknown. */
  forgetGenerations(): void {
    for (const row of this.#rows.values()) row.generations = undefined;
  }

  /** Advances the time. Rows past the retention period are no longer visible. */
  passTime(nowNanos: bigint): void {
    const kept = this.#kept(nowNanos);
    for (const row of [...this.#deleted.values()].flat())
      if (row.record.time < kept) row.isDoubtful = true;
    for (const [key, { winner }] of this.#rows) {
      if (winner.time >= kept) continue;
      this.#rows.delete(key);
      this.#gone.set(key, [winner]);
    }
  }

  /**
   * Updates the model after the retention was extended. `found` has all rows of the table as
   * strings.
   */
  takeBack(found: ReadonlySet<string>, nowNanos: bigint): void {
    const kept = this.#kept(nowNanos);
    for (const records of this.#gone.values()) {
      const shown = records.find((each) => each.time >= kept && found.has(rowText(rowOf(each))));
      if (shown !== undefined) this.#take(shown, undefined);
    }
  }

  #kept(nowNanos: bigint): bigint {
    const { memoryHours, magneticDays } = this.rules;
    return nowNanos - BigInt(memoryHours + magneticDays * 24) * HOUR;
  }
}

function isLosing(record: SimRecord, held: SimRecord): boolean {
  if (record.version !== held.version) return record.version < held.version;
  return !isSameValue(record, held);
}
