/**
 * Measures the rows, bytes and time of each operator, for EXPLAIN ANALYZE.
 *
 * In such a plan each operator has a number, its *meter*. The code that runs the operator adds its
 * work to the *reading* with that number. Other plans have no meters, so their readings are
 * undefined and the functions here measure nothing.
 */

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

/** Finds or creates the reading of an operator. Returns undefined if it has no meter. */
export function readingOf(
  { meter }: { readonly meter?: number },
  { readings }: RunContext,
): Reading | undefined {
  if (meter === undefined) return undefined;
  const earlier = readings.find((each) => each.meter === meter);
  return earlier ?? readings[readings.push({ meter, rows: 0, bytes: 0, ms: 0 }) - 1];
}

/** Returns the context in which the tiles and objects of a scan are read, with its reading. */
export function contextOf(scan: Scan, run: RunContext): ReadContext {
  const meter = readingOf(scan, run);
  return meter ? { turn: () => run.turn(), signal: run.signal, fetch: run.fetch, meter } : run;
}

/** Adds the time of `work` to the reading. */
export function timed<T>(reading: Reading | undefined, work: () => Promise<T>): Promise<T> {
  if (reading === undefined) return work();
  const [before, startMs] = [reading.ms, systemClock.elapsedMs()];
  return work().finally(() => {
    // Nested calls may have added their times meanwhile. Overwriting avoids counting those twice.
    reading.ms = before + systemClock.elapsedMs() - startMs;
  });
}

/** Adds the size of an operator's output block to its reading, and returns the block. */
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
