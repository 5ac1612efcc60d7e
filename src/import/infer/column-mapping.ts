/** Turns the decision about a column into its entry in a mapping, which says how to parse it. */

import { zoneIn } from '../../base/time/zone-name.ts';
import type { StoredType } from '../../base/types.ts';
import type { DateOrder } from '../time/time-text.ts';
import type { SourceColumn } from './column-profile.ts';
import { isNumberedId } from './guess-role.ts';
import { decimalMarkOf, guessTimeFormat } from './guess-types.ts';
import type { DimensionColumn, MeasureColumn } from './mapping.ts';
import { outlyingSentinels } from './missing-markers.ts';
import type { DecimalMark } from './number-text.ts';
import type { ColumnContext } from './resolve-column.ts';

export function isNumeric(type: StoredType | undefined): boolean {
  return type === 'double' || type === 'bigint';
}

type Context = ColumnContext & { readonly order: DateOrder | undefined };

/** `type` is another than varchar for a column of a primary key. */
export function dimensionEntry(
  column: SourceColumn,
  type: StoredType,
  context: Context,
): DimensionColumn {
  if (type !== 'varchar') {
    // A key is never missing, so -999 is a key like any other.
    const { missing: _, ...entry } = measureEntry(column, type, context);
    return entry;
  }
  const { name, profile, declared } = column;
  const decimal = markOf(column, context);
  const isLiteral = declared?.type === undefined ? context.isExact : declared.type !== 'bigint';
  if (isLiteral || declared?.source === 'path' || !isNumberedId(name, profile, decimal))
    return name;
  return { column: name, type: 'bigint', ...(decimal !== context.decimal && { decimal }) };
}

export function measureEntry(
  column: SourceColumn,
  type: StoredType,
  context: Context,
): MeasureColumn {
  const { name, profile, declared } = column;
  if (type === 'timestamp') {
    const format = guessTimeFormat(profile, context.order);
    // Other timestamps are in the zone of the time column, which a lookup table lacks.
    const zone =
      zoneIn(name) ?? (context.time ? undefined : (context.hints.time.zone ?? context.zone));
    return {
      column: name,
      type,
      ...(format !== undefined && format !== 'open' && { format }),
      ...(zone !== undefined && zone !== (context.time?.zone ?? 'UTC') && { zone }),
    };
  }
  if (!isNumeric(type)) return { column: name, type };
  const numbers = withoutUnit(column);
  const [unit] = numbers === column ? [] : profile.units.keys();
  const decimal = markOf(numbers, context);
  // A format with types also has nulls, so its numbers are all values.
  const isTyped = isNumeric(declared?.type) || context.isExact;
  const sentinels = isTyped ? [] : outlyingSentinels(numbers.profile, context.hints);
  return {
    column: name,
    type,
    ...(decimal !== context.decimal && { decimal }),
    ...(unit !== undefined && { unit }),
    ...(sentinels.length > 0 && { missing: sentinels.map(({ text }) => text) }),
  };
}

/** Returns the numbers of a column that mostly has one unit. Other columns are unchanged. */
export function withoutUnit(column: SourceColumn): SourceColumn {
  const { amounts, units, numbers } = column.profile;
  if (amounts === undefined || units.size > 1) return column;
  const isStray = Math.max(numbers['.'], numbers[',']) >= 2 * amounts.filled;
  return isStray ? column : { name: column.name, profile: amounts };
}

function markOf({ profile, declared }: SourceColumn, { decimal }: ColumnContext): DecimalMark {
  return isNumeric(declared?.type) ? '.' : decimalMarkOf(profile, decimal);
}
