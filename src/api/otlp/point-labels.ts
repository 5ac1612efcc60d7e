/**
 * Combines the attributes of a data point, its scope and its resource into the labels of a series.
 *
 * If a name occurs with different values, the first of these keeps it: Tessera's own labels, the
 * point, the scope, the resource. The others get their level as a prefix, as in `resource.host`. No
 * value is discarded, because distinct series would then be merged.
 */

import { OTLP_MESSAGE_BYTES_MAX } from '../../base/limits/requests.ts';
import { LABEL_BYTES_MAX } from '../../base/limits/write.ts';
import {
  MONOTONIC_LABEL,
  NAME_LABEL,
  TEMPORALITY_LABEL,
  UNIT_LABEL,
} from '../../base/rows/metric-names.ts';
import { utf8Length } from '../../catalog/api.ts';
import { BYTES } from '../../codecs/protobuf/api.ts';
import type { Label } from '../../ingest/api.ts';
import { isIdentifying } from '../../promql/api.ts';
import { byName, labelOf, repeatedField } from './attributes.ts';
import type { Metric, MetricType } from './export-request.ts';
import { PointError, stringOf } from './fields.ts';

/** Lists the attributes with an empty value, which a dimension cannot have, as a JSON array. */
const EMPTY_LABEL = '__empty__';
/** The label for the bound of a sample. */
export const BOUND_LABELS: Partial<Record<MetricType, string>> = {
  histogram: 'le',
  summary: 'quantile',
};

const RESOURCE_ATTRIBUTE = 1 * 8 + BYTES;
const SCOPE_NAME = 1 * 8 + BYTES;
const SCOPE_VERSION = 2 * 8 + BYTES;
const SCOPE_ATTRIBUTE = 3 * 8 + BYTES;
const NAME_QUOTED_CHARS_MAX = 100;

/** The labels of each level. */
export type Levels = Readonly<Record<'point' | 'scope' | 'resource', readonly Label[]>>;

/** This function and all others here throw PointError. */
export function resourceLabels(resource: Buffer): readonly Label[] {
  return attributeLabels(repeatedField(limited(resource, 'resource'), RESOURCE_ATTRIBUTE));
}

export function scopeLabels(scope: Buffer): readonly Label[] {
  limited(scope, 'scope');
  const own = (name: string, tag: number): readonly Label[] =>
    repeatedField(scope, tag)
      .slice(-1)
      .map((value) => ({ name, value: stringOf(value, name) }))
      .filter(hasValue);
  return checkSize([
    ...own('otel.scope.name', SCOPE_NAME),
    ...own('otel.scope.version', SCOPE_VERSION),
    ...repeatedField(scope, SCOPE_ATTRIBUTE).map(labelOf),
  ]);
}

export function attributeLabels(attributes: readonly Buffer[]): readonly Label[] {
  return checkSize(attributes.map(labelOf));
}

/** The labels that all samples of a point share. Their order does not depend on the sender's. */
export function pointLabels(metric: Metric, levels: Levels, monotonic = ''): readonly Label[] {
  const empty = Object.entries(levels).flatMap(([level, labels]) =>
    labels.flatMap((label) => (hasValue(label) ? [] : `${level}.${label.name}`)),
  );
  const own = [
    { name: EMPTY_LABEL, value: empty.length === 0 ? '' : JSON.stringify(empty.sort()) },
    { name: MONOTONIC_LABEL, value: monotonic },
    { name: TEMPORALITY_LABEL, value: metric.temporality },
    { name: UNIT_LABEL, value: stringOf(limited(metric.unit, 'unit'), 'the unit') },
  ];
  const reserved = [
    NAME_LABEL,
    EMPTY_LABEL,
    MONOTONIC_LABEL,
    TEMPORALITY_LABEL,
    UNIT_LABEL,
    BOUND_LABELS[metric.type],
  ];
  const values = new Map<string, string>();
  let prefixBytes = 0;
  for (const level of ['point', 'scope', 'resource'] as const) {
    for (let { name, value } of levels[level].filter(hasValue)) {
      // PromQL makes different labels of these two, even if their values are equal.
      if (level === 'resource' && isIdentifying(name) && values.has(name))
        name = `${level}.${name}`;
      while (reserved.includes(name) || (values.get(name) ?? value) !== value) {
        name = `${level}.${name}`;
        // This bounds the work for a list that repeats one name many times.
        prefixBytes += level.length;
        if (prefixBytes > LABEL_BYTES_MAX) throw tooLarge(levels[level]);
      }
      values.set(name, value);
    }
  }
  const attributes = Array.from(values, ([name, value]) => ({ name, value }));
  return checkSize([...own.filter(hasValue), ...attributes.sort(byName)]);
}

function limited(message: Buffer, what: string): Buffer {
  if (message.length <= OTLP_MESSAGE_BYTES_MAX) return message;
  throw new PointError(`the ${what} takes more than ${OTLP_MESSAGE_BYTES_MAX} bytes`);
}

function hasValue({ value }: Label): boolean {
  return value !== '';
}

/** Checks that the labels fit a series. */
export function checkSize(labels: readonly Label[]): readonly Label[] {
  if (labels.reduce((sum, label) => sum + bytesOf(label), 0) > LABEL_BYTES_MAX)
    throw tooLarge(labels);
  return labels;
}

function tooLarge(labels: readonly Label[]): PointError {
  const { name } = labels.reduce((a, b) => (bytesOf(b) > bytesOf(a) ? b : a));
  return new PointError(
    `the attributes take more than ${LABEL_BYTES_MAX} bytes; ` +
      `the largest is '${name.slice(0, NAME_QUOTED_CHARS_MAX)}'`,
  );
}

function bytesOf({ name, value }: Label): number {
  return utf8Length(name) + utf8Length(value);
}
