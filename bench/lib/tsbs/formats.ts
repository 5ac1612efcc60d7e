/** Serialises rows in the ingest formats: WriteRecords records, line protocol and CSV. */
import { type CpuRow, MEASURES, TAGS, tagsOf } from './cpu-data.ts';

/** Caches a value that is derived from a host's tags and shared by all of its rows. */
export class PerHost<T> {
  readonly #made: T[] = [];
  readonly #write: (tags: readonly string[]) => T;

  constructor(write: (tags: readonly string[]) => T) {
    this.#write = write;
  }

  of(host: number): T {
    const made = this.#made[host] ?? this.#write(tagsOf(host));
    this.#made[host] = made;
    return made;
  }
}

const DIMENSIONS = new PerHost((tags) =>
  JSON.stringify(TAGS.map((Name, at) => ({ Name, Value: tags[at] }))),
);
const SERIES = new PerHost(
  (tags) => `cpu,${TAGS.map((name, at) => `${name}=${tags[at]}`).join(',')}`,
);
const CSV_TAGS = new PerHost((tags) => tags.join(','));

/** The row as a record of WriteRecords. */
export function recordOf({ host, timeMs, values }: CpuRow): string {
  const measures = values.map(
    (value, at) => `{"Name":"${MEASURES[at]}","Value":"${value}","Type":"DOUBLE"}`,
  );
  return (
    `{"Dimensions":${DIMENSIONS.of(host)},"MeasureName":"cpu","MeasureValueType":"MULTI",` +
    `"MeasureValues":[${measures.join(',')}],"Time":"${timeMs}"}`
  );
}

/** The row as a line of line protocol, with its newline and its time in nanoseconds. */
export function lineOf({ host, timeMs, values }: CpuRow): string {
  const fields = values.map((value, at) => `${MEASURES[at]}=${value}`);
  return `${SERIES.of(host)} ${fields.join(',')} ${timeMs}000000\n`;
}

/** The row as a line of CSV, with its newline; the columns are CSV_COLUMNS. */
export function csvOf({ host, timeMs, values }: CpuRow): string {
  const time = new Date(timeMs).toISOString().slice(0, 19).replace('T', ' ');
  return `${time},${CSV_TAGS.of(host)},${values.join(',')}\n`;
}

export const CSV_COLUMNS = ['time', ...TAGS, ...MEASURES] as const;

/** Serialises the rows and yields them in batches of `count`. */
export function* batches<Row>(
  rows: Iterable<Row>,
  { count, write, separator }: BatchFormat<Row>,
): Generator<string> {
  let texts: string[] = [];
  for (const row of rows) {
    texts.push(write(row));
    if (texts.length < count) continue;
    yield texts.join(separator);
    texts = [];
  }
  if (texts.length > 0) yield texts.join(separator);
}

export interface BatchFormat<Row> {
  readonly count: number;
  readonly write: (row: Row) => string;
  readonly separator: string;
}
