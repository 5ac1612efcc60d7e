/**
 * Collects column profiles from the rows of one or more files. It also keeps sample rows for
 * series-times.ts: the first rows, and those near the repeated hour when DST ends.
 */

import type { TimeZone } from '../../base/time/time-zone.ts';
import { zoneIn, zoneNamed } from '../../base/time/zone-name.ts';
import type { DeclaredColumn, SourceRow } from '../read/rows.ts';
import { ColumnProfile, type SourceColumn } from './column-profile.ts';

export interface KeptRow extends SourceRow {
  /** Names of the columns in the row's file. All rows of a file share one array. */
  readonly columns: readonly string[];
}

const FIRST_ROWS = 2000;
const CELLS_KEPT_MAX = 1_000_000;
const DAY_SECONDS = 86_400;
/** Rows within this distance of a repeated DST hour are kept. */
const AROUND_SECONDS = 3 * 3600;

export class TableProfile {
  readonly kept: KeptRow[] = [];
  readonly #profiles = new Map<string, ColumnProfile>();
  readonly #declared = new Map<string, DeclaredColumn>();
  readonly #zones: TimeZone[] = [];
  /** Caches whether DST ends on a day, keyed by days since the epoch. */
  readonly #days = new Map<number, boolean>();
  /** The columns of the current file, and their profiles. */
  #names: readonly string[] = [];
  #own: ColumnProfile[] = [];
  #rows = 0;
  #cells = 0;

  /** `zones` are candidate time zones, in addition to those found in column names. */
  constructor(zones: readonly string[] = []) {
    for (const name of zones) this.#addZone(name);
  }

  get columns(): readonly SourceColumn[] {
    return [...this.#profiles].map(([name, profile]) => ({
      name,
      profile,
      declared: this.#declared.get(name),
    }));
  }

  /** Records what a file declares about one of the columns that have been added. */
  declare(written: string, column: DeclaredColumn): void {
    const lower = written.toLowerCase();
    const name = this.#names.includes(written)
      ? written
      : this.#names.find((each) => each.toLowerCase() === lower);
    if (name === undefined) return;
    const earlier = this.#declared.get(name);
    this.#declared.set(name, earlier === undefined ? column : merged(earlier, column));
  }

  /** Adds a row, unless it is malformed. `columns` may grow between the rows of a file. */
  add(columns: readonly string[], row: SourceRow): void {
    if (columns !== this.#names || columns.length > this.#own.length) this.#open(columns);
    if (row.fault !== undefined) return;
    const { line } = row;
    const cells = row.values ?? row.cells;
    let isNear = this.#rows++ < FIRST_ROWS;
    for (let at = 0; at < cells.length; at++) {
      const text = cells[at];
      const profile = this.#own[at];
      if (text === null || text === undefined || profile === undefined) continue;
      profile.add(text, line);
      if (!isNear && profile.shown !== undefined) isNear = this.#isNearRepeated(profile.shown);
    }
    if (!isNear || this.#cells > CELLS_KEPT_MAX) return;
    this.#cells += cells.length;
    this.kept.push({ line, cells: row.cells, columns });
  }

  /** The profiles of the current file's columns, unless further rows may be needed as a sample. */
  get tallied(): readonly ColumnProfile[] | undefined {
    return this.#zones.length === 0 && this.#rows >= FIRST_ROWS ? this.#own : undefined;
  }

  #open(columns: readonly string[]): void {
    if (columns !== this.#names) this.#own = [];
    this.#names = columns;
    for (const name of columns.slice(this.#own.length)) {
      const profile = this.#profiles.get(name) ?? new ColumnProfile();
      this.#profiles.set(name, profile);
      this.#own.push(profile);
      const zone = zoneIn(name);
      if (zone !== undefined) this.#addZone(zone);
    }
  }

  #addZone(name: string): void {
    const zone = zoneNamed(name);
    const isKnown = this.#zones.some((each) => each.name === zone?.name);
    if (zone?.isRepeated === undefined || isKnown) return;
    this.#zones.push(zone);
    this.#days.clear();
  }

  #isNearRepeated(shown: number): boolean {
    if (this.#zones.length === 0) return false;
    const day = Math.floor(shown / DAY_SECONDS);
    let isChanged = this.#days.get(day);
    if (isChanged === undefined) {
      isChanged = this.#zones.some((zone) => isPutBack(zone, day));
      this.#days.set(day, isChanged);
    }
    // The time of day may be in another column.
    if (!isChanged || shown % DAY_SECONDS === 0) return isChanged;
    return this.#zones.some((zone) => {
      for (let by = -AROUND_SECONDS; by <= AROUND_SECONDS; by += 1800) {
        if (zone.isRepeated?.(shown + by)) return true;
      }
      return false;
    });
  }
}

/** Combines the declarations of two files. The type becomes one that holds the values of both. */
function merged(earlier: DeclaredColumn, later: DeclaredColumn): DeclaredColumn {
  const [first, second] = earlier.source === 'path' ? [later, earlier] : [earlier, later];
  const types = new Set([first.type, second.type].flatMap((type) => type ?? []));
  if (types.size < 2) return { ...second, ...first };
  const isNumeric = types.has('bigint') && types.has('double');
  const mayHoldTimestamps = types.has('timestamp');
  return { ...second, ...first, type: isNumeric ? 'double' : 'varchar', mayHoldTimestamps };
}

/** Whether the day is longer than 24 hours. */
function isPutBack(zone: TimeZone, day: number): boolean {
  const begin = zone.toUtc(day * DAY_SECONDS, false);
  const end = zone.toUtc((day + 1) * DAY_SECONDS, true);
  return begin !== undefined && end !== undefined && end - begin > DAY_SECONDS;
}
