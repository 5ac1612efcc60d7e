/**
 * Generates the line protocol of a fleet in the order of arrival. It writes bytes instead of
 * strings, because the generator shares the CPUs with the server.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Random } from '../lib/random.ts';
import type { Scenario } from './scenario.ts';

type Fleet = Pick<Scenario, 'workload' | 'series' | 'readings' | 'fromMs'>;

const LINES_PER_BODY = 10_000;
const LINE_BYTES_MAX = 128;
/** One of this many series is replaced in the course of the history. */
const CHURN_EVERY = 20;
/** One of this many series delivers its rows LATE_READINGS intervals late. */
const LATE_EVERY = 1009;
const LATE_READINGS = 8;
const ZERO = 0x30;
const POINT = 0x2e;

/** Yields request bodies, each no earlier than it is due at the given rate. */
export async function* bodiesOf(
  scenario: Fleet,
  rowsPerSecond = Number.POSITIVE_INFINITY,
): AsyncGenerator<Buffer> {
  let dueMs = performance.now();
  for (const body of generate(scenario)) {
    if (dueMs > performance.now()) await sleep(dueMs - performance.now());
    dueMs += (LINES_PER_BODY / rowsPerSecond) * 1000;
    yield body;
  }
}

function* generate({ workload, series, readings, fromMs }: Fleet): Generator<Buffer> {
  const random = new Random(1);
  const counters = Float64Array.from({ length: series }, () => random.whole(0, 1_000_000));
  const keys = new Texts(2 * series, (at) => {
    if (at < series) return workload.seriesKey(at, '');
    return (at - series) % CHURN_EVERY === 0 ? workload.seriesKey(at - series, 'b') : '';
  });
  const { measures, intervalMs } = workload;
  const names = new Texts(measures.length, (at) => `${at === 0 ? ' ' : ','}${measures[at]?.name}=`);
  const times = new Texts(readings, (at) => ` ${fromMs + at * intervalMs}000000\n`);
  let body = new Body();
  for (let round = 0; round < readings + LATE_READINGS; round++) {
    for (let number = 0; number < series; number++) {
      const reading = number % LATE_EVERY === 0 ? round - LATE_READINGS : round;
      if (reading < 0 || reading >= readings) continue;
      const isReplaced = number % CHURN_EVERY === 0 && reading > (number / CHURN_EVERY) % readings;
      counters[number]! += random.whole(0, 50);
      const noise = random.whole(0, 100);
      body.text(keys, isReplaced ? series + number : number);
      for (let at = 0; at < measures.length; at++) {
        const { digitsOf, decimals } = measures[at]!;
        body.text(names, at);
        body.decimal(digitsOf(number, counters[number]!, noise), decimals);
      }
      body.text(times, reading);
      if (++body.lines < LINES_PER_BODY) continue;
      yield body.bytes;
      body = new Body();
    }
  }
  if (body.lines > 0) yield body.bytes;
}

/** ASCII strings, one after the other in a buffer. */
class Texts {
  readonly bytes: Buffer;
  readonly starts: Int32Array;

  constructor(count: number, textOf: (at: number) => string) {
    const texts = Array.from({ length: count }, (_, at) => textOf(at));
    this.bytes = Buffer.from(texts.join(''), 'latin1');
    this.starts = new Int32Array(count + 1);
    for (const [at, text] of texts.entries()) this.starts[at + 1] = this.starts[at]! + text.length;
  }
}

class Body {
  lines = 0;
  readonly #buffer = Buffer.allocUnsafe(LINES_PER_BODY * LINE_BYTES_MAX);
  #end = 0;

  get bytes(): Buffer {
    return this.#buffer.subarray(0, this.#end);
  }

  text({ bytes, starts }: Texts, index: number): void {
    const buffer = this.#buffer;
    const until = starts[index + 1]!;
    let end = this.#end;
    for (let at = starts[index]!; at < until; at++) buffer[end++] = bytes[at]!;
    this.#end = end;
  }

  /** Writes the digits of an integer below 2^31, with a point before the last `decimals`. */
  decimal(digits: number, decimals: number): void {
    let count = decimals + 1;
    for (let power = 10 ** count; power <= digits; power *= 10) count++;
    this.#end += decimals > 0 ? count + 1 : count;
    let at = this.#end;
    let rest = digits | 0;
    for (let written = 1; written <= count; written++) {
      this.#buffer[--at] = ZERO + (rest % 10);
      rest = (rest / 10) | 0;
      if (written === decimals) this.#buffer[--at] = POINT;
    }
  }
}
