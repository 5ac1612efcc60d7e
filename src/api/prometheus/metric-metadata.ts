/** Reads `MetricMetadata { 1: type; 2: family name; 4: help; 5: unit }` of remote write 1.0. */
import { METRIC_HELP_CHARS_MAX } from '../../base/limits/promql.ts';
import type { DescribedMetric } from '../../catalog/api.ts';
import { BYTES, type ProtobufCursor, VARINT } from '../../codecs/protobuf/api.ts';

/** Both versions of the protocol number the types in this order. */
export const METRIC_TYPES =
  'unknown counter gauge histogram gaugehistogram summary info stateset'.split(' ');
export const METADATA_FIELDS = { type: 1, name: 2, help: 4, unit: 5 } as const;

export function readMetadata(cursor: ProtobufCursor, end: number): DescribedMetric {
  const texts = new Map<number, string>();
  let type = 'unknown';
  while (cursor.at < end) {
    const tag = cursor.field(end);
    if (tag === METADATA_FIELDS.type * 8 + VARINT)
      type = METRIC_TYPES[cursor.bytes[cursor.from]!] ?? type;
    else if (tag <= METADATA_FIELDS.unit * 8 + BYTES)
      texts.set(tag, cursor.value().toString('utf8', 0, 3 * METRIC_HELP_CHARS_MAX));
  }
  const text = (field: keyof typeof METADATA_FIELDS) =>
    texts.get(METADATA_FIELDS[field] * 8 + BYTES) ?? '';
  return [text('name'), { type, help: text('help'), unit: text('unit') }];
}
