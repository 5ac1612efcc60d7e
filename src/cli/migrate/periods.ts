/**
 * Compares a table with its copy by period: a day, or a part of one if that has many rows. Counting
 * the rows of each period is cheap. A fingerprint reads all columns, so it is only taken where the
 * counts leave the question open.
 */
import {
  MIGRATION_FINGERPRINT_MEASURES_MAX,
  MIGRATION_FINGERPRINT_ROWS_MAX,
} from '../../base/limits/migration.ts';
import { larger, smaller } from '../../base/numbers/arithmetic.ts';
import type { TableColumn } from '../../import/api.ts';
import type { Fingerprint } from './fingerprint.ts';
import { exceedsLimit, type Side } from './sides.ts';
import { LOAD_OF_ROW, LOAD_PREFIX, type Span, type TablePair } from './table-pair.ts';

export interface Tally {
  readonly rows: number;
  /** Empty if the rows have only been counted. */
  readonly fingerprint: string;
}

export interface Period extends Span {
  /** The index of its length in LENGTHS. */
  readonly level: number;
  readonly source: Tally;
  readonly target: Tally;
  /** Those rows of the target that a migration has written, and that nobody has changed since. */
  readonly copied: Tally;
  /** The time of the first of the target's other rows. */
  readonly firstOtherTime?: bigint | undefined;
}

/** Consecutive periods, which one statement reads. */
export interface Stretch extends Span {
  readonly periods: readonly Period[];
  /** The rows of the side that has more, summed over its periods. */
  readonly rows: number;
}

const SECOND = 1_000_000_000n;
const LENGTHS = [
  ['1d', 86_400n * SECOND],
  ['1h', 3600n * SECOND],
  ['1m', 60n * SECOND],
  ['1s', SECOND],
] as const;
const NONE: Tally = { rows: 0, fingerprint: '' };

/** Whether the fingerprints show that the target has every row of the source. */
export function isProven({ source, target, copied }: Period): boolean {
  const isSource = ({ rows, fingerprint }: Tally) =>
    rows === source.rows && fingerprint === source.fingerprint;
  return source.rows === 0 || (source.fingerprint !== '' && (isSource(target) || isSource(copied)));
}

export class Periods {
  readonly #table: TablePair;
  readonly #fingerprint: Fingerprint;

  constructor(table: TablePair, fingerprint: Fingerprint) {
    this.#table = table;
    this.#fingerprint = fingerprint;
  }

  /**
   * Returns the periods in which either side has rows. Days with more than `rowsMax` are divided.
   */
  async counted(span: Span, rowsMax: number): Promise<readonly Period[]> {
    let periods = await this.#read(span, 0, false);
    for (let level = 0; level < LENGTHS.length - 1; level++) {
      const isLarge = (period: Period) =>
        period.level === level && rowsOf(period) > rowsMax && this.canDivide(period);
      periods = await this.#replaced(periods, isLarge, (stretch) =>
        this.#read(stretch, level + 1, false),
      );
    }
    return periods;
  }

  /** Reads the selected periods again on both sides, with their fingerprints. */
  fingerprinted(periods: readonly Period[], isSelected: (period: Period) => boolean) {
    return this.#replaced(periods, isSelected, (stretch) =>
      this.#read(stretch, stretch.periods[0]!.level, true),
    );
  }

  canDivide({ level }: Period): boolean {
    return this.#table.kind.hasTime && level < LENGTHS.length - 1;
  }

  /** Returns the shorter periods of one, with their fingerprints. */
  divided(period: Period): Promise<readonly Period[]> {
    return this.#read(period, period.level + 1, true);
  }

  async #replaced(
    periods: readonly Period[],
    isSelected: (period: Period) => boolean,
    read: (stretch: Stretch) => Promise<readonly Period[]>,
  ): Promise<readonly Period[]> {
    let all = periods.filter((period) => !isSelected(period));
    for (const stretch of stretchesOf(periods, isSelected, MIGRATION_FINGERPRINT_ROWS_MAX))
      all = all.concat(await read(stretch));
    return all.sort((a, b) => (a.from < b.from ? -1 : 1));
  }

  /** A span that exceeds a side's limit on time or memory is read again in halves. */
  async #read(span: Span, level: number, isFingerprinted: boolean): Promise<readonly Period[]> {
    try {
      return await this.#readAtOnce(span, level, isFingerprinted);
    } catch (error) {
      const length = LENGTHS[level]![1];
      // The middle is taken between 1970 and now, where most rows are.
      const ends = larger(span.from, 0n) + smaller(span.until, BigInt(Date.now()) * 1_000_000n);
      const middle = (ends / 2n / length) * length;
      const canHalve = this.#table.kind.hasTime && span.from < middle && middle < span.until;
      if (!exceedsLimit(error) || !canHalve) throw error;
      return [
        ...(await this.#read({ from: span.from, until: middle }, level, isFingerprinted)),
        ...(await this.#read({ from: middle, until: span.until }, level, isFingerprinted)),
      ];
    }
  }

  async #readAtOnce(span: Span, level: number, isFingerprinted: boolean) {
    const { sides, kind } = this.#table;
    const periods = new Map<string, Period>();
    const periodAt = (start: string): Period => {
      const known = periods.get(start);
      if (known !== undefined) return known;
      const [from, until] = kind.hasTime
        ? [
            larger(span.from, BigInt(start)),
            smaller(span.until, BigInt(start) + LENGTHS[level]![1]),
          ]
        : [span.from, span.until];
      return { from, until, level, source: NONE, target: NONE, copied: NONE };
    };
    for (const columns of isFingerprinted ? this.#columnGroups() : [undefined]) {
      const [there, here] = await Promise.all(
        [sides.source, sides.target].map((side) =>
          this.#table.existsOn(side) ? side.rows(this.#sql(side, span, level, columns)) : [],
        ),
      );
      for (const [start, rows, sum] of there!) {
        const period = periodAt(start!);
        periods.set(start!, { ...period, source: extended(period.source, rows, sum) });
      }
      for (const [start, rows, sum, copiedRows, copiedSum, first] of here!) {
        const period = periodAt(start!);
        periods.set(start!, {
          ...period,
          target: extended(period.target, rows, sum),
          copied: extended(period.copied, copiedRows, copiedSum),
          firstOtherTime: first ? BigInt(first) : undefined,
        });
      }
    }
    return [...periods.values()].sort((a, b) => (a.from < b.from ? -1 : 1));
  }

  /** A wide table needs several statements. Each has the key, and some of the measures. */
  #columnGroups(): readonly (readonly TableColumn[])[] {
    const { columns } = this.#table;
    const key = columns.filter(({ isDimension }) => isDimension);
    const measures = columns.filter(({ isDimension }) => !isDimension);
    const size = MIGRATION_FINGERPRINT_MEASURES_MAX;
    const length = Math.max(1, Math.ceil(measures.length / size));
    return Array.from({ length }, (_, at) => [
      ...key,
      ...measures.slice(at * size, (at + 1) * size),
    ]);
  }

  #sql(side: Side, span: Span, level: number, columns: readonly TableColumn[] | undefined): string {
    const table = this.#table;
    const isTarget = side === table.sides.target;
    const { hasTime } = table.kind;
    const values = [
      `${hasTime ? `bin(time, ${LENGTHS[level]![0]})` : 'from_nanoseconds(0)'} AS period`,
      ...(columns ? [`${this.#fingerprint.ofRow(table.columnsOn(side, columns))} AS hash`] : []),
      ...(isTarget ? [`coalesce(${LOAD_OF_ROW} LIKE '${LOAD_PREFIX}%', false) AS is_copied`] : []),
      ...(isTarget && hasTime ? ['time'] : []),
    ];
    const sum = (summand: string) => (columns ? `sum(${summand})` : "''");
    const summand = this.#fingerprint.summand('hash');
    const totals = ['to_nanoseconds(period)', 'count(*)', sum(summand)];
    if (isTarget) totals.push('count_if(is_copied)', sum(`if(is_copied, ${summand}, 0)`));
    if (isTarget && hasTime) totals.push('to_nanoseconds(min(if(is_copied, NULL, time)))');
    const rows = `SELECT ${values.join(', ')} FROM ${table.rowsSql(span)}`;
    return `SELECT ${totals.join(', ')} FROM (${rows}) GROUP BY period`;
  }
}

/**
 * Joins consecutive selected periods of one length, as long as they have at most `rowsMax` rows.
 */
export function stretchesOf(
  periods: readonly Period[],
  isSelected: (period: Period) => boolean,
  rowsMax: number,
): readonly Stretch[] {
  const stretches: { from: bigint; until: bigint; periods: Period[]; rows: number }[] = [];
  for (const [at, period] of periods.entries()) {
    if (!isSelected(period)) continue;
    const [last, before] = [stretches.at(-1), periods[at - 1]];
    const continues =
      last !== undefined && last.periods.at(-1) === before && before?.level === period.level;
    if (continues && last.rows + rowsOf(period) <= rowsMax) {
      last.periods.push(period);
      last.until = period.until;
      last.rows += rowsOf(period);
    } else
      stretches.push({
        from: period.from,
        until: period.until,
        periods: [period],
        rows: rowsOf(period),
      });
  }
  return stretches;
}

function rowsOf({ source, target }: Period): number {
  return Math.max(source.rows, target.rows);
}

/** Adds the result for a further group of columns. */
function extended(tally: Tally, rows?: string | null, sum?: string | null): Tally {
  return { rows: Number(rows), fingerprint: [tally.fingerprint, sum].filter(Boolean).join(' ') };
}
