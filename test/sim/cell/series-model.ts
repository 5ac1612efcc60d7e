/**
 * The expected contents of one series of the shared table (shared-table.ts).
 *
 * Normally there is exactly one possible state. A statement with an unknown outcome leaves two,
 * because it is atomic: it has changed all of its rows or none.
 */
import type { NamedRow } from './sim-sdk.ts';

/** The value of the measure `v` by time in milliseconds. */
export type SeriesRows = ReadonlyMap<number, number>;

/** The columns of a result that are not dimensions. Those named a1, a2 … are renamed and dropped. */
const NOT_DIMENSION = /^(time|measure_name|v|a\d+)$/;

export class SeriesModel {
  readonly host: string;
  readonly dimensions: Readonly<Record<string, string>>;
  /** The possible states; none if nothing is known about the values any more. */
  states: readonly SeriesRows[] = [new Map()];

  constructor(host: string, extraDimension?: string) {
    this.host = host;
    this.dimensions = { host, ...(extraDimension && { [extraDimension]: 'x' }) };
  }

  /** The current rows, while there is only one possible state. */
  get rows(): SeriesRows {
    return this.states[0]!;
  }

  set rows(rows: SeriesRows) {
    this.states = [rows];
  }

  /** Returns the violations in a result that has all rows of the series from `sinceMs` on. */
  compare(result: readonly NamedRow[], sinceMs = 0): readonly string[] {
    const violations: string[] = [];
    const found = new Map<number, number>();
    for (const row of result) {
      const timeMs = timeOf(row);
      if (found.has(timeMs)) violations.push(`${this.host} ${timeMs} is there twice`);
      found.set(timeMs, Number(row['v']));
      const dimensions = Object.entries(row).filter(([name]) => !NOT_DIMENSION.test(name));
      if (textOf(dimensions) === textOf(Object.entries(this.dimensions))) continue;
      violations.push(
        `${this.host} ${timeMs} has the wrong dimensions: ${textOf(dimensions)} instead of ` +
          textOf(Object.entries(this.dimensions)),
      );
    }
    const actual = textOf([...found]);
    const expected = this.states.map((rows) => textOf([...rows].filter(([at]) => at >= sinceMs)));
    if (expected.length > 0 && !expected.includes(actual)) {
      violations.push(
        `${this.host} has the wrong rows: ${actual} instead of ${expected.join(' or ')}`,
      );
    }
    return violations;
  }
}

export function timeOf(row: NamedRow): number {
  return Date.parse(`${row['time']!.slice(0, 23).replace(' ', 'T')}Z`);
}

function textOf(entries: readonly (readonly [unknown, unknown])[]): string {
  const pairs = entries.map(([key, value]) => `${key}=${value}`);
  return `{${pairs.sort().join(', ')}}`;
}
