/** Measures the operators that have a meter, for EXPLAIN ANALYZE. */

import type { ScanSource } from '../../engine/api.ts';
import { systemClock } from '../../host/clock.ts';
import type { Reading, Scan } from '../../operators/api.ts';
import type { ReadContext } from '../read/read-context.ts';

/** The size that is reported for a value that is not encoded. */
export const VALUE_BYTES = 8;

/** The context of a whole statement or fragment. */
export interface RunContext extends ReadContext {
  /** Receives a reading for each operator with a meter. */
  readonly readings: Reading[];
}

/** Returns undefined if the operator has no meter. */
export function readingOf(
  { meter }: { readonly meter?: number },
  { readings }: RunContext,
): Reading | undefined {
  if (meter === undefined) return undefined;
  const earlier = readings.find((each) => each.meter === meter);
  return earlier ?? readings[readings.push({ meter, rows: 0, bytes: 0, ms: 0 }) - 1];
}

/** Returns the context in which the splits of a scan are read. */
export function contextOf(scan: Scan, run: RunContext): ReadContext {
  const meter = readingOf(scan, run);
  return meter ? { turn: () => run.turn(), signal: run.signal, fetch: run.fetch, meter } : run;
}

/** Adds the time of `work` to the reading. */
export function timed<T>(reading: Reading | undefined, work: () => Promise<T>): Promise<T> {
  if (reading === undefined) return work();
  const [before, startMs] = [reading.ms, systemClock.elapsedMs()];
  return work().finally(() => {
    // Parts of the work may have added their own times meanwhile.
    reading.ms = before + systemClock.elapsedMs() - startMs;
  });
}

/** Adds a block that an operator passes on to its reading, and returns the block. */
export function counted<Block extends ArrayBufferView>(
  reading: Reading | undefined,
  rows: number,
  block: Block,
): Block {
  if (reading === undefined) return block;
  reading.rows += rows;
  reading.bytes += block.byteLength;
  return block;
}

/** Makes the cursors of a table add their rows and times to the reading. */
export function meterCursors(
  source: ScanSource,
  reading: Reading | undefined,
  valueBytes: number,
): void {
  if (reading === undefined) return;
  const open = source.open.bind(source);
  source.open = (projected) => {
    const cursor = open(projected);
    return {
      next(out, rowsMax) {
        const startMs = systemClock.elapsedMs();
        const rows = cursor.next(out, rowsMax);
        reading.ms += systemClock.elapsedMs() - startMs;
        reading.rows += Math.max(0, rows);
        reading.bytes += Math.max(0, rows) * projected.length * valueBytes;
        return rows;
      },
    };
  };
}
