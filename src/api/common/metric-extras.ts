/**
 * Collects what a request says about its metrics besides their finite samples, and stores it after
 * them: descriptions in the catalog, and all else in the marker table (base/rows/metric-names.ts).
 */
import { isTransient, ServiceError } from '../../base/errors.ts';
import { MEASURE_NAME_BYTES_MAX, MEASURE_NAMES_PER_TABLE_MAX } from '../../base/limits/write.ts';
import { MARKER_COLUMNS, markersOf } from '../../base/rows/metric-names.ts';
import type { DescribedMetric, TableName } from '../../catalog/api.ts';
import {
  type BatchWriter,
  BOOLEAN,
  DOUBLE,
  MeasureShape,
  Series,
  TIMESTAMP,
} from '../../ingest/api.ts';
import type { RequestDeps } from './protocol-endpoint.ts';
import { type BodyReader, type WrittenRequest, writeBody } from './write-body.ts';
import { WriteReport } from './write-report.ts';

export interface Marker {
  readonly series: Series;
  /** The number of its sample or data point in the request. */
  readonly position: number;
  /** The halves of its nanoseconds since 1970. */
  readonly timeLo: number;
  readonly timeHi: number;
  /** A number that is not finite, true for a staleness marker, or a start time. */
  readonly value: number | true | bigint;
}

const SHAPES: Readonly<Record<string, MeasureShape>> = {
  number: new MeasureShape([MARKER_COLUMNS.value], [DOUBLE]),
  boolean: new MeasureShape([MARKER_COLUMNS.stale], [BOOLEAN]),
  bigint: new MeasureShape([MARKER_COLUMNS.start], [TIMESTAMP]),
};
/** The size that a marker typically has in a request. */
const MARKER_BYTES = 100;

export class MetricExtras {
  markers: Marker[] = [];
  readonly #descriptions = new Map<string, DescribedMetric>();

  describe(metric: DescribedMetric): void {
    const [name, { type, unit, isCumulative }] = metric;
    if (name === '' || name.length > MEASURE_NAME_BYTES_MAX) return;
    if (this.#descriptions.size < MEASURE_NAMES_PER_TABLE_MAX)
      this.#descriptions.set(`${type} ${isCumulative} ${unit} ${name}`, metric);
  }

  /** Calls `onLost` for each marker that is rejected. Throws errors that a retry may not get. */
  async store(
    request: WrittenRequest & TableName,
    deps: RequestDeps,
    onLost: (marker: Marker, reason: string) => void,
  ): Promise<void> {
    const { markers } = this;
    if (markers.length + this.#descriptions.size === 0) return;
    const name = { database: request.database, table: request.table };
    try {
      await deps.tables.needTable(name, request.creates, deps.caller);
      await deps.catalog.describeMetrics(name, [...this.#descriptions.values()]);
      if (markers.length === 0) return;
      await deps.tables.needMarkers(name);
    } catch (error) {
      if (!(error instanceof ServiceError) || isTransient(error)) throw error;
      const table = { ...name, accountId: deps.catalog.accountId };
      const values = markers.filter(({ value }) => typeof value === 'number').length;
      if (values > 0)
        deps.ingest.rejections.add(table, values, `a value is not finite: ${error.message}`, true);
      for (const marker of markers) onLost(marker, error.message);
      return;
    }
    const report = new LostMarkers((at, reason) => onLost(markers[at]!, reason));
    // With version 0, a start time and a value of the same sample complete each other.
    const own = { ...markersOf(name), version: 0n, report, bytes: markers.length * MARKER_BYTES };
    const current = deps.catalog.findTable(name)?.schema.formerNames;
    await writeBody({ ...request, ...own, creates: 'none' }, deps, (writer) =>
      readerOf(current?.size ? markers.map((each) => renamed(each, current)) : markers, writer),
    );
  }
}

/** Only the schema of the table itself decides what a name means. */
function renamed(marker: Marker, current: ReadonlyMap<string, string>): Marker {
  const { measureName, names } = marker.series.form;
  const values = marker.series.dimensions().map(({ value }) => value);
  return {
    ...marker,
    series: Series.of(
      measureName,
      names.map((name) => current.get(name) ?? name),
      values,
    ),
  };
}

class LostMarkers extends WriteReport {
  readonly #onLost: (index: number, reason: string) => void;

  constructor(onLost: (index: number, reason: string) => void) {
    super();
    this.#onLost = onLost;
  }

  override reject(...[index, reason]: Parameters<WriteReport['reject']>): void {
    this.#onLost(index, typeof reason === 'string' ? reason : reason());
  }
}

function readerOf(markers: readonly Marker[], writer: BatchWriter): BodyReader {
  let next = 0;
  return {
    read() {
      for (const { sent } = writer; next < markers.length && writer.sent === sent; next++) {
        const { series, timeLo, timeHi, value } = markers[next]!;
        const { batch } = writer;
        batch.time.set(batch.records, timeLo, timeHi);
        batch.addValue(value);
        writer.add(series, SHAPES[typeof value]!, next);
      }
      return next < markers.length;
    },
  };
}
