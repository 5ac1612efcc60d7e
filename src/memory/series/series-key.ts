/**
 * The canonical form of a series and its coordinate in the space of a table:
 *
 *   high 32 bits   hash32(partition key)     one contiguous range per key
 *   low 32 bits    hash32(canonical form)    spreads the series of one key
 *
 * The canonical form lists the dimensions by name (in the order of UTF-16 code units), then the
 * measure name, each one preceded by its length, so that no two series have the same form. Data on
 * disk depends on these hashes, so they must never change.
 */
import { hash32 } from '../../base/hash.ts';
import type { SeriesDefinition, SpaceCoordinate } from '../contract.ts';

export function spaceOf(definition: SeriesDefinition): SpaceCoordinate {
  return {
    high: hash32(definition.partitionKey),
    low: hash32(canonicalSeriesKey(definition)),
  };
}

export function canonicalSeriesKey(definition: SeriesDefinition): string {
  const sorted = [...definition.dimensions].sort((a, b) => (a.name < b.name ? -1 : 1));
  let key = '';
  for (const { name, value } of sorted) key += measured(name) + measured(value);
  return key + measured(definition.measureName);
}

function measured(text: string): string {
  return `${text.length}:${text}`;
}
