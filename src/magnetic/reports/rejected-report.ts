/**
 * Writes reports of late records that were acknowledged and later rejected, to the table's
 * MagneticStoreRejectedDataLocation.
 *
 * Timestream does not document the keys or the format of these reports. They use the format of its
 * error reports for scheduled queries, which also list rejected records, plus the version:
 *
 *   { "reportId": "8A72…", "errors": [ { "reason": "…", "records": [ {
 *       "dimensions": [ { "name": "host", "value": "a", "dimensionValueType": null } ],
 *       "measureName": "cpu", "measureValue": "1.0", "measureValueType": "DOUBLE",
 *       "measureValues": null, "time": "1797393807000000000", "timeUnit": "NANOSECONDS",
 *       "version": 1 } ] } ] }
 *
 * A multi-measure record has `measureValueType` MULTI, and `measureValues` of name, value and type.
 * Versions beyond 2^53 are written exactly. Keys are
 *
 *   <ObjectKeyPrefix>/<database>/<table>/<time of the report>_<reportId>.json
 *
 * A report that cannot be stored is lost. The failure is logged and counted.
 */
import { REPORT_RECORDS_MAX } from '../../base/limits/store.ts';
import type { RejectedDataLocation, TableEntry } from '../../catalog/api.ts';
import type { Clock } from '../../host/clock.ts';
import type { Logger } from '../../host/logger.ts';
import { type Random, randomHex } from '../../host/random.ts';
import type { MagneticMetrics } from '../metrics.ts';
import type { RejectedRecord } from './rejected-record.ts';
import { keyUnder, type ReportSink } from './report-sink.ts';

const REPORT_ID_BYTES = 16;

export interface RejectedReportsOptions {
  readonly sink: ReportSink;
  readonly clock: Clock;
  readonly random: Random;
  readonly metrics: MagneticMetrics;
  readonly logger: Pick<Logger, 'warn'>;
}

export interface RejectedOf {
  readonly account: TableEntry['account'];
  readonly database: string;
  readonly table: string;
  /** The table's report location. Without one, the records are only counted. */
  readonly location: RejectedDataLocation | undefined;
  readonly records: readonly RejectedRecord[];
}

export function rejectedOf(table: TableEntry, records: readonly RejectedRecord[]): RejectedOf {
  const { account, database, name, magneticWrites } = table;
  const location = magneticWrites.rejectedDataLocation?.s3;
  return { account, database, table: name, location, records };
}

export class RejectedReports {
  readonly #options: RejectedReportsOptions;

  constructor(options: RejectedReportsOptions) {
    this.#options = options;
  }

  /** Writes a report. Never fails. */
  async write(rejected: RejectedOf): Promise<void> {
    const { metrics, logger } = this.#options;
    const { database, table, location, records } = rejected;
    metrics.recordsRejected.inc(records.length);
    if (location?.bucketName === undefined) return;
    for (let from = 0; from < records.length; from += REPORT_RECORDS_MAX) {
      try {
        const some = records.slice(from, from + REPORT_RECORDS_MAX);
        await this.#put(location.bucketName, { ...rejected, records: some });
      } catch (error) {
        metrics.reportsFailed.inc();
        logger.warn(
          { err: error, database, table },
          'failed to store a report of rejected records',
        );
      }
    }
  }

  /** Counts records that come faster than they can be reported. */
  giveUp({ database, table, records }: RejectedOf): void {
    const { metrics, logger } = this.#options;
    metrics.recordsRejected.inc(records.length);
    metrics.reportsFailed.inc();
    logger.warn({ database, table }, 'too many rejected records to report them all');
  }

  #put(bucket: string, { account, database, table, location, records }: RejectedOf): Promise<void> {
    const { sink, clock, random } = this.#options;
    const reportId = randomHex(random, REPORT_ID_BYTES).toUpperCase();
    // Keys become names of files, which cannot have colons on some systems.
    const time = new Date(clock.nowMs()).toISOString().replaceAll(':', '-');
    const key = keyUnder(location?.objectKeyPrefix, [database, table, `${time}_${reportId}.json`]);
    return sink.put(
      { account, bucket, key, encryption: location },
      new TextEncoder().encode(reportText(reportId, records)),
    );
  }
}

function reportText(reportId: string, records: readonly RejectedRecord[]): string {
  const errors = new Map<string, string[]>();
  for (const record of records) {
    const texts = errors.get(record.reason) ?? [];
    texts.push(recordText(record));
    errors.set(record.reason, texts);
  }
  const texts = [...errors].map(
    ([reason, some]) => `{"reason":${JSON.stringify(reason)},"records":[${some.join(',')}]}`,
  );
  return `{"reportId":${JSON.stringify(reportId)},"errors":[${texts.join(',')}]}`;
}

function recordText({ dimensions, measureName, measure, time, version }: RejectedRecord): string {
  const isMulti = measure.kind === 'multi';
  const members = JSON.stringify({
    dimensions: dimensions.map(({ name, value }) => ({ name, value, dimensionValueType: null })),
    measureName,
    measureValue: isMulti ? null : measure.value,
    measureValueType: isMulti ? 'MULTI' : measure.type.toUpperCase(),
    measureValues: isMulti
      ? measure.values.map(({ name, value, type }) => ({ name, value, type: type.toUpperCase() }))
      : null,
    time: `${time}`,
    timeUnit: 'NANOSECONDS',
  });
  // JSON.stringify() cannot write a bigint.
  return `${members.slice(0, -1)},"version":${version}}`;
}
