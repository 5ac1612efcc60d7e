/** Divides an import of metrics into steps, after each of which it can be resumed. */

import { createReadStream, statSync } from 'node:fs';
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
const SLICE_MS = { min: 1000, first: 60_000, unknownMax: 300_000, max: 12 * 3_600_000 };

/**
 * A source builds each response in its memory, so a slice of time must not have many more samples
 * than a step. An empty slice says nothing about the next one. Slices therefore grow only as far as
 * the densest time so far allows, and the newest minute is read first to have such a time.
 */
export async function* slicesOf(
  read: (times: MsRange) => ReturnType<ReadSlice>,
  [fromMs, untilMs]: MsRange,
  resumed = fromMs,
): AsyncGenerator<Step> {
  let lengthMs = SLICE_MS.first;
  let samplesPerMs = 0;
  /** Resolves with undefined if the slice has too many samples for the source. */
  const readSlice = async (times: MsRange) => {
    const found = await read(times);
    if (found instanceof Error) {
      lengthMs /= 4;
      if (lengthMs < SLICE_MS.min) throw found;
      return undefined;
    }
    const parts = [...found];
    // A shorter slice may have met the one scrape of a longer interval.
    const spanMs = Math.max(SLICE_MS.first, times[1] - times[0]);
    const samples = sumOf(parts, ({ count }) => count);
    samplesPerMs = Math.max(samplesPerMs, samples / spanMs);
    const fittingMs = samplesPerMs === 0 ? SLICE_MS.unknownMax : STEP_SAMPLES / samplesPerMs;
    const nextMs = Math.min(fittingMs, lengthMs * Math.min(2, STEP_SAMPLES / samples));
    lengthMs = Math.min(SLICE_MS.max, Math.max(SLICE_MS.min, nextMs));
    return parts;
  };
  if (untilMs - resumed > SLICE_MS.unknownMax) await readSlice([untilMs - lengthMs, untilMs]);
  for (let position = resumed; position < untilMs;) {
    const endMs = Math.min(untilMs, position + Math.ceil(lengthMs));
    const parts = await readSlice([position, endMs]);
    if (parts === undefined) continue;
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

/** Only a line feed ends a line, because JSON may have other separators in its strings. */
async function* textLines(file: Readable, path: string): AsyncGenerator<string> {
  const input = path.endsWith('.gz') ? pipeline(file, createGunzip(), () => {}) : file;
  try {
    let begun = '';
    for await (const chunk of input.setEncoding('utf8') as AsyncIterable<string>) {
      const lines = chunk.split('\n');
      lines[0] = begun + lines[0];
      begun = lines.pop()!;
      yield* lines;
    }
    yield begun;
  } catch (error) {
    throw new CommandError(EXIT.failed, `${path} cannot be read: ${(error as Error).message}`);
  }
}
