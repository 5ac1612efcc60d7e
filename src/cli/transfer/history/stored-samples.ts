/**
 * Finds out which samples of an import the target has already, by reading them back. That happens
 * where an agent has written to both stores, or a step is repeated.
 */
import { BYTES, FIXED64, ProtobufCursor, VARINT } from '../../../codecs/protobuf/api.ts';
import type { Matcher } from '../../../promql/api.ts';
import type { Peer } from './http-call.ts';
import { messagesIn, readMatching, type SeriesPart } from './sources.ts';

export interface Sifted {
  /** The parts without their stored samples. */
  readonly parts: readonly SeriesPart[];
  /** The number of stored samples that the source has with fewer digits. */
  readonly rounded: number;
}

interface Sample {
  /** Its bytes within the part. */
  readonly field: Uint8Array;
  /** Undefined for a histogram or an exemplar. */
  readonly timeMs: number | undefined;
  readonly value: number;
}

const SAMPLE = 2 * 8 + BYTES;
const VALUE = 1 * 8 + FIXED64;
const TIMESTAMP = 2 * 8 + VARINT;
/** The series that one request asks for. */
const SERIES_PER_READ = 200;

/** Values count as equal if they differ by at most `tolerance` times their size. */
export async function withoutStored(
  target: Peer,
  parts: readonly SeriesPart[],
  tolerance: number,
): Promise<Sifted> {
  const left: SeriesPart[] = [];
  let rounded = 0;
  for (let from = 0; from < parts.length; from += SERIES_PER_READ) {
    const some = parts.slice(from, from + SERIES_PER_READ).map(decoded);
    const stored = await readStored(target, some);
    for (const { part, key, samples } of some) {
      const values = stored.get(key);
      const unstored = samples.filter(({ timeMs = Number.NaN, value }) => {
        const other = values?.get(timeMs);
        if (other === undefined || Object.is(other, value)) return other === undefined;
        const isRounded =
          Number.isFinite(other) && Math.abs(other - value) <= tolerance * Math.abs(other);
        if (isRounded) rounded++;
        return !isRounded;
      });
      const count = part.count - (samples.length - unstored.length);
      if (count > 0)
        left.push({ ...part, count, samples: Buffer.concat(unstored.map(({ field }) => field)) });
    }
  }
  return { parts: left, rounded };
}

/** Returns the stored values by series and time. The result is empty if the request fails. */
async function readStored(target: Peer, parts: readonly ReturnType<typeof decoded>[]) {
  const stored = new Map<string, Map<number | undefined, number>>();
  let [fromMs, untilMs] = [Infinity, -Infinity];
  for (const { timeMs } of parts.flatMap(({ samples }) => samples)) {
    fromMs = Math.min(fromMs, timeMs ?? fromMs);
    untilMs = Math.max(untilMs, (timeMs ?? -Infinity) + 1);
  }
  if (fromMs > untilMs) return stored;
  // The table may not exist yet, and a key that may write need not be allowed to read.
  const found = await readMatching(target, matchersFor(parts), [fromMs, untilMs]).catch(() => []);
  for (const { key, samples } of found instanceof Error ? [] : [...found].map(decoded)) {
    const values = stored.get(key) ?? new Map();
    for (const { timeMs, value } of samples) values.set(timeMs, value);
    stored.set(key, values);
  }
  return stored;
}

/** Selects all these series, and possibly others that combine their labels. */
function matchersFor(parts: readonly { readonly labels: ReadonlyMap<string, string> }[]) {
  const names = new Set(parts.flatMap(({ labels }) => [...labels.keys()]));
  return [...names].map((name): Matcher => {
    const values = new Set(parts.map(({ labels }) => labels.get(name) ?? ''));
    const value = [...values].map((each) => each.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')).join('|');
    return { match: '=~', name, value };
  });
}

function decoded(part: SeriesPart) {
  const pairs = messagesIn(Buffer.from(part.labels)).map((label): [string, string] => {
    const [cursor, texts] = [new ProtobufCursor(label), ['', '']];
    while (cursor.at < label.length)
      texts[(cursor.field(label.length) >> 3) - 1] = cursor.value().toString();
    return [texts[0]!, texts[1]!];
  });
  const labels = new Map(
    pairs.filter(([, value]) => value !== '').sort(([a], [b]) => (a < b ? -1 : 1)),
  );
  return {
    part,
    labels,
    key: JSON.stringify([...labels]),
    samples: samplesOf(Buffer.from(part.samples)),
  };
}

function samplesOf(bytes: Buffer): readonly Sample[] {
  const cursor = new ProtobufCursor(bytes);
  const halves = new Int32Array(2);
  const samples: Sample[] = [];
  while (cursor.at < bytes.length) {
    const start = cursor.at;
    const isSample = cursor.tag(bytes.length) === SAMPLE;
    const end = cursor.valueEnd(bytes.length);
    // Protobuf does not send a field whose value is 0.
    let value = 0;
    halves.fill(0);
    while (isSample && cursor.at < end) {
      const tag = cursor.tag(end);
      if (tag === VALUE) value = cursor.double(end);
      else if (tag === TIMESTAMP) cursor.int64(end, halves, 0);
      else cursor.skip(tag, end);
    }
    cursor.at = end;
    const timeMs = isSample ? halves[1]! * 2 ** 32 + (halves[0]! >>> 0) : undefined;
    samples.push({ field: bytes.subarray(start, end), timeMs, value });
  }
  return samples;
}
