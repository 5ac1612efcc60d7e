/**
 * Merges the fields of a point that are spread over several lines. An InfluxDB export lists all
 * values of one field of a series, then its next field, then the next series:
 *
 *   cpu,host=a idle=98.5 1797580800000000000
 *   cpu,host=a idle=97 1797580810000000000
 *   cpu,host=a user=1 1797580800000000000        belongs to the first line
 *
 * Data that InfluxDB had not yet sorted comes last, in write order, with series interleaved. So
 * points are buffered while their series continues, and for a while afterwards.
 */
import { NEAR_POINTS_MAX, SERIES_POINTS_MAX } from '../../base/limits/formats.ts';
import type { BuiltRecord } from '../../codecs/columns/api.ts';
import type { BuildResult } from '../send/record-builder.ts';

/** A line and the result of parsing it. */
export interface LinePoint {
  readonly line: number;
  readonly text: string;
  readonly record: BuildResult;
}

type Values = NonNullable<BuiltRecord['MeasureValues']>;

export class JoinedPoints {
  /** The buffered points, keyed by series and time, oldest first. */
  readonly #points = new Map<string, LinePoint & { readonly values: Values }>();
  /** A persistent iterator. A new one would rescan the map's deleted slots every time. */
  readonly #oldest = this.#points.entries();
  /** The series of the last line, and the key prefix of its points. */
  #series: BuiltRecord['Dimensions'] | undefined;
  #prefix = '';
  #keptMax = SERIES_POINTS_MAX;

  /** Merges a line's fields into its point. Returns the line itself if it cannot be merged. */
  add(point: LinePoint): LinePoint | undefined {
    const { line, text, record } = point;
    if (record === null || typeof record === 'string') return point;
    const { MeasureValues: values, MeasureName, Dimensions, Time } = record;
    if (values === undefined) return point;
    // All lines of a series share one array of dimensions.
    if (Dimensions !== this.#series) {
      this.#series = Dimensions;
      this.#prefix = JSON.stringify([MeasureName, Dimensions]);
      this.#keptMax = NEAR_POINTS_MAX;
    }
    const key = `${this.#prefix}${Time}`;
    const known = this.#points.get(key);
    if (known === undefined) this.#points.set(key, { line, text, record, values });
    else for (const value of values) put(value, known.values);
    return undefined;
  }

  /** Returns the next complete point. At the end of the file, all remaining points are complete. */
  next(hasEnded: boolean): LinePoint | undefined {
    if (!hasEnded && this.#points.size <= this.#keptMax) {
      this.#keptMax = SERIES_POINTS_MAX;
      return undefined;
    }
    // Do not exhaust the iterator, because it would never resume.
    if (this.#points.size === 0) return undefined;
    const [key, { line, text, record }] = this.#oldest.next().value!;
    this.#points.delete(key);
    return { line, text, record };
  }
}

/** Adds a value. If a field occurs twice, the last value wins, as in InfluxDB. */
function put(value: Values[number], values: Values): void {
  const at = values.findIndex(({ Name }) => Name === value.Name);
  if (at < 0) values.push(value);
  else values[at] = value;
}
