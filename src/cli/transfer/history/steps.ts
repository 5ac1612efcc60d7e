/** Divides an import of metrics into steps, after each of which it can be resumed. */

import { createReadStream, statSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { pipeline, type Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import type { MsRange } from '../../../base/time/ms-ranges.ts';
import { CommandError, EXIT } from '../../exit.ts';
import { exportedParts, type ReadSlice, type SeriesPart } from './sources.ts';

export interface Step {
  readonly parts: readonly SeriesPart[];
  /** Where the next step begins: a time or a number of lines. */
  readonly position: number;
  /** The share of the import that is then done. */
  readonly share: number;
}

const STEP_SAMPLES = 1_000_000;
const SLICE_MS = { min: 1000, first: 60_000, max: 12 * 3_600_000 };

/** The slices of time grow and shrink with the number of their samples. */
export async function* slicesOf(
  read: (times: MsRange) => ReturnType<ReadSlice>,
  [fromMs, untilMs]: MsRange,
  resumed = fromMs,
): AsyncGenerator<Step> {
  let lengthMs = SLICE_MS.first;
  for (let position = resumed; position < untilMs; ) {
    const endMs = Math.min(untilMs, position + Math.ceil(lengthMs));
    const found = await read([position, endMs]);
    if (found instanceof Error) {
      lengthMs /= 4;
      if (lengthMs < SLICE_MS.min) throw found;
      continue;
    }
    const parts = [...found];
    const growth = Math.min(2, STEP_SAMPLES / sumOf(parts, ({ count }) => count));
    lengthMs = Math.min(SLICE_MS.max, Math.max(SLICE_MS.min, lengthMs * growth));
    position = endMs;
    yield { parts, position, share: (position - fromMs) / (untilMs - fromMs) };
  }
}

export async function* linesOf(path: string, times: MsRange, resumed = 0): AsyncGenerator<Step> {
  const [{ size }, file] = [statSync(path), createReadStream(path)];
  const parts: SeriesPart[] = [];
  let [position, samples] = [0, 0];
  for await (const line of textLines(file, path)) {
    if (++position <= resumed) continue;
    const own = exportedParts(line, times, `line ${position} of ${path}`);
    parts.push(...own);
    samples += sumOf(own, ({ count }) => count);
    if (samples < STEP_SAMPLES) continue;
    samples = 0;
    yield { parts: parts.splice(0), position, share: file.bytesRead / size };
  }
  yield { parts, position, share: 1 };
}

async function* textLines(file: Readable, path: string): AsyncGenerator<string> {
  const input = path.endsWith('.gz') ? pipeline(file, createGunzip(), () => {}) : file;
  try {
    yield* createInterface({ input, crlfDelay: Infinity });
  } catch (error) {
    throw new CommandError(EXIT.failed, `${path} cannot be read: ${(error as Error).message}`);
  }
}
