/**
 * Encodes the response to a remote read. It has samples, which every client accepts, rather than
 * streamed chunks:
 *
 *   ReadResponse { 1: QueryResult … }    QueryResult { 1: TimeSeries … }
 *   TimeSeries   { 1: Label …; 2: Sample { 1: double value; 2: int64 milliseconds } … }
 */
import { snappyCompress } from 'hyparquet-writer/src/snappy.js';
import { REMOTE_READ_SAMPLES_MAX } from '../../base/limits/requests.ts';
import { ProtobufWriter } from '../../codecs/protobuf/api.ts';
import { SERIES_WORK } from '../budget.ts';
import { EvaluationError } from '../errors.ts';
import type { SampledSeries } from '../evaluate/evaluation.ts';
import { compareLabels, entriesOf, type Labels } from '../labels.ts';
import { ABSENT, Samples } from '../samples.ts';
import { clipRows } from '../storage/mixed-rows.ts';
import type { TaskRun } from '../storage/scanned-series.ts';
import { readSeries } from '../storage/series-reader.ts';

/** The bits of the NaN with which Prometheus marks the end of a series. */
export const STALENESS_MARKER = 0x7ff0_0000_0000_0002n;

const TOO_MANY =
  `The request asks for more than ${REMOTE_READ_SAMPLES_MAX} samples. ` +
  'Ask for a shorter time or fewer series.';
const THINNED =
  'Some of the requested samples have expired, and a downsampled view has only the first and the ' +
  'last of each interval. Add max_source_resolution=auto to the URL to read those, or ' +
  'max_source_resolution=0 to read only raw samples.';
const [SAMPLE_TAG, VALUE_TAG, TIME_TAG] = [0x12, 0x09, 0x10];
const SAMPLE_BYTES_MAX = 22;

export async function readResponse(run: TaskRun, acceptsThinned: boolean): Promise<Uint8Array> {
  const writer = () => new ProtobufWriter();
  const [response, result, series] = [writer(), writer(), writer()];
  const samples = new Samples();
  let total = 0;
  for (const [id, selection] of run.task.selections.entries()) {
    result.clear();
    const finish = async (all: readonly SampledSeries[]) => {
      for (const found of all.toSorted((a, b) => compareLabels(a.labels, b.labels))) {
        found.read(samples);
        if (clipRows(samples, selection) && !acceptsThinned) throw new EvaluationError(THINNED);
        if (samples.count === 0) continue;
        total += samples.count;
        if (total > REMOTE_READ_SAMPLES_MAX) throw new EvaluationError(TOO_MANY);
        series.clear();
        series.raw(encodeLabels(found.labels));
        series.raw(encodeSamples(samples));
        result.bytes(1, series.written);
        if (run.budget.spend(SERIES_WORK + samples.count)) await run.budget.pause();
      }
    };
    await readSeries(run, id, { finish });
    response.bytes(1, result.written);
  }
  return snappyCompress(response.written);
}

export function encodeLabels(labels: Labels): Uint8Array {
  const [all, label] = [new ProtobufWriter(), new ProtobufWriter()];
  for (const [name, value] of entriesOf(labels)) {
    label.clear();
    label.text(1, name);
    label.text(2, value);
    all.bytes(1, label.written);
  }
  return all.written;
}

/** Avoids the bigint that ProtobufWriter would need for each time. */
export function encodeSamples({
  times,
  values,
  count,
}: Pick<Samples, 'times' | 'values' | 'count'>): Uint8Array {
  const out = Buffer.allocUnsafe(SAMPLE_BYTES_MAX * count);
  let end = 0;
  for (let at = 0; at < count; at++) {
    const start = end;
    out[start] = SAMPLE_TAG;
    out[start + 2] = VALUE_TAG;
    if (values[at] === ABSENT) end = out.writeBigUInt64LE(STALENESS_MARKER, start + 3);
    else end = out.writeDoubleLE(values[at]!, start + 3);
    out[end++] = TIME_TAG;
    let low = times[at]! >>> 0;
    for (let high = Math.floor(times[at]! / 2 ** 32) >>> 0; high > 0 || low > 0x7f; high >>>= 7) {
      out[end++] = low | 0x80;
      low = ((low >>> 7) | (high << 25)) >>> 0;
    }
    out[end++] = low;
    out[start + 1] = end - start - 2;
  }
  return out.subarray(0, end);
}
