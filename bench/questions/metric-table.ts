/**
 * Generates a random table for a fleet of devices. The number of devices, their dimensions and
 * measures, the regularity of their reports and the share of late rows are all random.
 *
 *     devices ──► dimensions: device, and others that several devices share
 *        └──────► a row every interval, unless the device is silent ──► measures, some often absent
 */

import { Random } from '../lib/random.ts';
import { Walks } from '../lib/walks.ts';
import { isSentIn, type Phase, type Timeline } from './timeline.ts';

const HOUR_MS = 3_600_000;

export interface Dimension {
  readonly name: string;
  readonly values: number;
}

export interface Measure {
  readonly name: string;
  readonly type: 'double' | 'bigint' | 'varchar' | 'boolean';
  /**
   * The value distribution: `level` and `exact` are numeric; the rest are codes, strings or flags.
   */
  readonly form: 'level' | 'exact' | 'code' | 'state' | 'message' | 'flag';
  /** Fraction of the rows that have a value. */
  readonly share: number;
}

export interface MetricTable extends Timeline {
  readonly devices: number;
  readonly dimensions: readonly Dimension[];
  readonly measures: readonly Measure[];
  /** Whether all devices report at the same timestamps. */
  readonly isRegular: boolean;
}

const DIMENSIONS = ['site', 'model', 'region', 'owner', 'firmware'];
const MEASURES: readonly Omit<Measure, 'share'>[] = [
  { name: 'temperature', type: 'double', form: 'exact' },
  { name: 'pressure', type: 'double', form: 'level' },
  { name: 'voltage', type: 'double', form: 'exact' },
  { name: 'load', type: 'double', form: 'level' },
  { name: 'speed', type: 'bigint', form: 'level' },
  { name: 'retries', type: 'bigint', form: 'level' },
];
/** Every table has these measures, because queries about errors and states need them. */
const ALWAYS: readonly Omit<Measure, 'share'>[] = [
  { name: 'power', type: 'double', form: 'exact' },
  { name: 'error_code', type: 'bigint', form: 'code' },
  { name: 'state', type: 'varchar', form: 'state' },
  { name: 'message', type: 'varchar', form: 'message' },
  { name: 'good', type: 'boolean', form: 'flag' },
];
export const STATES = ['idle', 'running', 'error', 'service'];

export function randomMetricTable(random: Random, rows: number, untilMs: number): MetricTable {
  const devices = random.magnitude(5, 2000);
  const hours = random.magnitude(12, 24 * 60);
  const isAlwaysPresent = (): boolean => random.chance(0.7);
  return {
    devices,
    dimensions: [
      { name: 'device', values: devices },
      ...random.some(DIMENSIONS, random.whole(1, 4)).map((name) => ({
        name,
        values: Math.min(devices, random.magnitude(2, 40)),
      })),
    ],
    measures: [...ALWAYS, ...random.some(MEASURES, random.whole(2, 5))].map((measure, at) => ({
      ...measure,
      // Line protocol requires at least one field, so the first measure is never absent.
      share: at === 0 || isAlwaysPresent() ? 1 : random.whole(2, 9) / 10,
    })),
    rows,
    fromMs: untilMs - hours * HOUR_MS,
    untilMs,
    hotShare: random.whole(1, 3) / 10,
    lateShare: random.of([0, 0.001, 0.01, 0.05]),
    isRegular: random.chance(0.5),
  };
}

/** Yields line protocol in time order. */
export function* metricLines(table: MetricTable, phase: Phase): Generator<string> {
  const { devices, measures, rows, fromMs, untilMs } = table;
  const recentMs = untilMs - (untilMs - fromMs) * table.hotShare;
  const random = new Random(rows + devices);
  const walks = new Walks(devices * measures.length);
  const heads = Array.from({ length: devices }, (_, device) => headOf(table, device));
  const steps = Math.ceil(rows / devices);
  const stepMs = (untilMs - fromMs) / steps;
  for (let step = 0; step < steps; step++) {
    for (let device = 0; device < devices; device++) {
      // Every device is silent for a while now and then.
      const isSilent = (step * 7 + device * 31) % 1000 < 20;
      const jitterMs = table.isRegular ? 0 : Math.floor(random.next() * stepMs);
      const fields = fieldsOf(measures, random, (at) => walks.next(device * measures.length + at));
      const isRecent = fromMs + step * stepMs >= recentMs;
      if (!isSentIn(phase, isRecent, random.next() / table.lateShare) || isSilent) continue;
      yield `${heads[device]} ${fields} ${Math.floor(fromMs + step * stepMs) + jitterMs}000000\n`;
    }
  }
}

function headOf({ dimensions }: MetricTable, device: number): string {
  const tags = dimensions.map(({ name, values }) => `${name}=${name}-${device % values}`);
  return `m,${tags.join(',')}`;
}

function fieldsOf(
  measures: readonly Measure[],
  random: Random,
  walk: (at: number) => number,
): string {
  const fields: string[] = [];
  for (const [at, measure] of measures.entries()) {
    const level = walk(at);
    const noise = random.next();
    if (measure.share < 1 && random.next() >= measure.share) continue;
    fields.push(`${measure.name}=${textOf(measure, level, noise)}`);
  }
  return fields.join(',');
}

function textOf({ form, type }: Measure, walk: number, noise: number): string {
  const level = Math.abs(walk % 100);
  switch (form) {
    case 'level':
      return type === 'bigint' ? `${level}i` : `${level}`;
    case 'exact':
      return String(level + noise);
    case 'code':
      return noise < 0.95 ? '0i' : `${100 + (Math.floor(noise * 1000) % 20)}i`;
    case 'state':
      return `"${STATES[Math.floor((level / 100) * STATES.length)]}"`;
    case 'message':
      return noise < 0.9
        ? '"ok"'
        : `"${noise < 0.95 ? 'err' : 'warn'}-${Math.floor(noise * 5000) % 50}"`;
    case 'flag':
      return String(noise < 0.9);
  }
}
