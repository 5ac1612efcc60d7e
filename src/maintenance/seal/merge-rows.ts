/**
 * Merges the runs of each series by time, and applies the version rule to rows with the same time.
 * It needs only times and versions; the other columns follow through the resulting mapping.
 *
 *   object          older generation        newer generation
 *   t1  v1          t1  v3                  t1  v2
 *   ▲ replaced      ▲ stays                 ▲ ignored
 *
 * The highest version wins; among equal versions, the earliest source wins. A row with version 0
 * amends the row before it (memory/tile/version-rule.ts), and competes as version 1 if there is
 * none. Queries apply the same rule in SQL (magnetic/read/merge-sources.ts).
 */
import { RowMapping } from './row-mapping.ts';
import type { SeriesOrder } from './series-order.ts';
import { readInt64, type SpanRows } from './time-spans.ts';

/** Pairs of rows with the same key. Both mappings have one output row for each pair. */
export interface RowPairs {
  readonly earlier: RowMapping;
  readonly later: RowMapping;
}

/** What has become of the rows of one source whose keys existed already. */
export interface Conflicts {
  /** Rows that have replaced the earlier row, which includes its amendments. */
  readonly upserts: RowPairs;
  /** Rows whose version was not higher than that of the earlier row, which is as it was written. */
  readonly ignored: RowPairs;
}

export interface MergedRows {
  readonly mapping: RowMapping;
  /** The conflicts of each source. */
  readonly conflicts: readonly Conflicts[];
}

/** The rows of a run that have not been merged yet. */
interface Cursor {
  readonly source: number;
  row: number;
  readonly until: number;
}

/** Gets a row of a later source whose key the first source has. */
export type OnMatch = (source: number, row: number) => void;

/** With `onMatch`, the output has only the keys of the first source. */
export async function mergeRows(
  sources: readonly SpanRows[],
  order: SeriesOrder,
  onMatch?: OnMatch,
): Promise<MergedRows> {
  const { runs, isFirst } = order;
  const merger = new Merger(sources, onMatch);
  if (isFirst.includes(0)) await merger.readTimesAndVersions();
  const cursorOf = cursorsOf(sources);
  for (let at = 0; at < runs.length;) {
    const cursors = [cursorOf(runs[at++]!)];
    while (at < runs.length && isFirst[at] === 0) cursors.push(cursorOf(runs[at++]!));
    merger.addSeries(cursors);
  }
  return merger;
}

/** Returns a function that opens a run by its number in a SeriesOrder. */
function cursorsOf(sources: readonly SpanRows[]): (run: number) => Cursor {
  return (number) => {
    let source = 0;
    let run = number;
    for (; run >= sources[source]!.runs.length; source++) run -= sources[source]!.runs.length;
    const { runStarts } = sources[source]!;
    return { source, row: runStarts[run]!, until: runStarts[run + 1]! };
  };
}

class Merger implements MergedRows {
  readonly mapping: RowMapping;
  readonly conflicts: readonly Conflicts[];
  readonly #times: BigInt64Array[] = [];
  readonly #versions: BigInt64Array[] = [];
  readonly #onMatch: OnMatch | undefined;

  constructor(sources: readonly SpanRows[], onMatch: OnMatch | undefined) {
    this.#onMatch = onMatch;
    const newPairs = (): RowPairs => ({
      earlier: new RowMapping(sources),
      later: new RowMapping(sources),
    });
    this.mapping = new RowMapping(sources);
    this.conflicts = sources.map(() => ({ upserts: newPairs(), ignored: newPairs() }));
  }

  /** This is needed only if a series has several runs. */
  async readTimesAndVersions(): Promise<void> {
    for (const rows of this.mapping.sources) {
      this.#times.push(await readInt64(rows, 'time'));
      this.#versions.push(await readInt64(rows, 'version'));
    }
  }

  /** Appends the rows of one series. Its runs are in the order of their sources. */
  addSeries(runs: readonly Cursor[]): void {
    const { mapping } = this;
    let cursors = runs;
    const areApart = this.#followEachOther(runs);
    while (cursors.length > 1 && !areApart) {
      const oldest = this.#atOldestTime(cursors);
      this.#addKey(oldest);
      let hasEnded = false;
      for (const cursor of oldest) if (++cursor.row === cursor.until) hasEnded = true;
      if (hasEnded) cursors = cursors.filter(({ row, until }) => row < until);
    }
    for (const { source, row: from, until } of cursors) {
      if (this.#onMatch !== undefined && source > 0) return;
      const targets = mapping.targetsOf(source);
      for (let row = from; row < until; row++) targets[row] = mapping.rows++;
    }
  }

  /** Appends one row for these rows, which have the same key. */
  #addKey(rows: readonly Cursor[]): void {
    const { mapping } = this;
    if (this.#onMatch !== undefined) {
      if (rows[0]!.source > 0) return;
      for (const { source, row } of rows) if (source > 0) this.#onMatch(source, row);
    }
    const kept = rows.length === 1 ? rows : this.#applyVersionRule(rows);
    for (const { source, row } of kept) mapping.targetsOf(source)[row] = mapping.rows;
    mapping.rows++;
  }

  /** Whether each run ends before the next one begins. */
  #followEachOther(runs: readonly Cursor[]): boolean {
    for (let at = 1; at < runs.length; at++) {
      const { source, until } = runs[at - 1]!;
      const next = runs[at]!;
      if (this.#times[source]![until - 1]! >= this.#times[next.source]![next.row]!) return false;
    }
    return true;
  }

  #atOldestTime(cursors: readonly Cursor[]): readonly Cursor[] {
    const times = this.#times;
    let oldest = [cursors[0]!];
    for (let at = 1; at < cursors.length; at++) {
      const cursor = cursors[at]!;
      const time = times[cursor.source]![cursor.row]!;
      const least = times[oldest[0]!.source]![oldest[0]!.row]!;
      if (time < least) oldest = [cursor];
      else if (time === least) oldest.push(cursor);
    }
    return oldest;
  }

  /** Returns the winning row, followed by the rows that amend it. */
  #applyVersionRule(rows: readonly Cursor[]): readonly Cursor[] {
    const versionOf = ({ source, row }: Cursor): bigint => this.#versions[source]![row]!;
    let kept = rows.slice(0, 1);
    for (const later of rows.slice(1)) {
      const version = versionOf(later);
      const { upserts, ignored } = this.conflicts[later.source]!;
      if (version === 0n) kept.push(later);
      else if (version > 1n && version > versionOf(kept[0]!)) {
        addPair(upserts, kept, later);
        kept = [later];
      } else addPair(ignored, kept.slice(0, 1), later);
    }
    return kept;
  }
}

function addPair(pairs: RowPairs, earlier: readonly Cursor[], later: Cursor): void {
  for (const { source, row } of earlier) pairs.earlier.targetsOf(source)[row] = pairs.earlier.rows;
  pairs.later.targetsOf(later.source)[later.row] = pairs.later.rows;
  pairs.earlier.rows++;
  pairs.later.rows++;
}
