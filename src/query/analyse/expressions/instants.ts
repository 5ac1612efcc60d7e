/**
 * Converts times with a zone to plain timestamps, where SQL needs the instant or a client has no
 * type for them.
 */

import { assert } from '../../../base/assert.ts';
import { zoneNamed } from '../../../import/api.ts';
import { coerce } from '../build.ts';
import { resolveFunction } from '../functions/registry.ts';
import { anyWithin, mapOperands } from '../tree.ts';
import type { Expression } from '../typed.ts';
import { BIGINT, type SqlType, TIMESTAMP, TIMESTAMPTZ } from '../types.ts';

/**
 * The instant of a time with a zone, as a timestamp in UTC; any other value is returned as it is.
 * Comparisons use it, so that pruning, joins and kernels only ever see plain timestamps.
 */
export function instantOf(value: Expression): Expression {
  if (value.type.kind !== 'timestamptz') return value;
  if (value.kind === 'literal') return coerce(value, TIMESTAMP);
  return call('from_nanoseconds', BIGINT, call('to_nanoseconds', TIMESTAMPTZ, value));
}

function call(name: string, parameter: SqlType, argument: Expression): Expression {
  const resolution = resolveFunction(name, [parameter]);
  assert(resolution.kind === 'resolved', `an overload of ${name}`);
  const { overload, result: type } = resolution;
  return { kind: 'call', overload, type, arguments: [argument] };
}

/**
 * Replaces the instant of `time AT TIME ZONE 'x'` by `time`, which scans can then filter by. Only
 * WHERE may do that: after a grouping, the zoned time may be a key while the time is not.
 */
export function withoutRoundTrips(condition: Expression): Expression {
  if (!anyWithin(condition, ({ type }) => type.kind === 'timestamptz')) return condition;
  const simplified = (value: Expression): Expression => {
    const zoned = argumentOf('to_nanoseconds', argumentOf('from_nanoseconds', value));
    const time = zoned?.type.kind === 'timestamptz' ? timeBehind(zoned) : undefined;
    return time ?? mapOperands(value, simplified);
  };
  return simplified(condition);
}

function argumentOf(name: string, value: Expression | undefined): Expression | undefined {
  return value?.kind === 'call' && value.overload.name === name ? value.arguments[0] : undefined;
}

/** The timestamp that has only been given a zone, if that cannot fail. */
function timeBehind(zoned: Expression): Expression | undefined {
  if (zoned.type.kind === 'timestamp') return zoned;
  if (zoned.type.kind !== 'timestamptz' || 'precision' in zoned.type) return undefined;
  if (zoned.kind === 'cast') return timeBehind(zoned.value);
  if (zoned.kind !== 'call' || zoned.overload.name !== 'at_timezone') return undefined;
  const [time, zone] = zoned.arguments;
  const name = zone?.kind === 'literal' ? zone.value : undefined;
  return time && typeof name === 'string' && zoneNamed(name) ? timeBehind(time) : undefined;
}
