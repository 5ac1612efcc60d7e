/**
 * Decides the role, type and name of a column. Each source of knowledge makes a claim, and for each
 * of the three aspects the first claim that covers it wins:
 *
 *   flags ─► the existing table ─► what the file declares ─► the path ─► a guess
 */

import { unclearZoneIn, zoneIn } from '../../base/time/zone-name.ts';
import { STORED_TYPES, type StoredType } from '../../base/types.ts';
import { isTimeDetail, lacksZone } from '../time/guess-time.ts';
import type { TimeColumn } from '../time/time-mapping.ts';
import { AUTHORITIES, type Authority, type ColumnDecision, flagValue } from './column-decision.ts';
import type { SourceColumn } from './column-profile.ts';
import { isLikelyDimension, isRowNumber, type RowCounts } from './guess-role.ts';
import {
  decimalMarkOf,
  guessType,
  hasBooleanLetters,
  hasUnits,
  numberType,
} from './guess-types.ts';
import { SINGLE_MEASURE } from './mapping.ts';
import { hasRoleFlag, isIn, type MappingInput, tableColumnOf } from './mapping-input.ts';
import { keptCells, wordsOf } from './missing-markers.ts';
import type { DecimalMark } from './number-text.ts';

type Claim = Partial<Pick<ColumnDecision, 'role' | 'type' | 'name' | 'ignored'>>;
type Claims = Partial<Record<Authority, Claim>>;

export interface ColumnContext extends MappingInput, RowCounts {
  readonly decimal: DecimalMark;
  readonly time: TimeColumn | undefined;
}

const MEASURE_NAME = 'measure_name';
/** Columns that InfluxDB 2 adds to every query result. */
const INFLUX_OWN = ['result', 'table', '_start', '_stop'];
const INFLUX_MEASURE_NAME = '_measurement';

export function resolveColumn(column: SourceColumn, context: ColumnContext): ColumnDecision {
  const claims = statedClaims(column, context);
  const type = winner(claims, 'type') ?? { value: guessedType(column, context), source: 'guess' };
  const isTyped = type.source !== 'guess';
  claims.guess = guessedRole(column, type.value, { context, isTyped });
  const role = winner(claims, 'role')!;
  const name = winner(claims, 'name')!;
  const isMeasure = role.value === 'measure';
  const keyType = claims.table?.role === 'dimension' ? claims.table.type : undefined;
  const ignored = claims[role.source]?.ignored;
  return {
    column: column.name,
    role: role.value,
    name: name.value,
    type: isMeasure ? type.value : (keyType ?? 'varchar'),
    sources: {
      role: role.source,
      ...(isMeasure && { type: type.source }),
      ...((isMeasure || role.value === 'dimension') && { name: name.source }),
    },
    ...(ignored && { ignored }),
  };
}

/** Returns an aspect of a column if it is known without guessing. */
export function stated<Aspect extends 'role' | 'type'>(
  aspect: Aspect,
  column: SourceColumn,
  input: MappingInput,
) {
  return winner(statedClaims(column, input), aspect);
}

function winner<Aspect extends keyof Claim>(claims: Claims, aspect: Aspect) {
  for (const source of AUTHORITIES) {
    const value = claims[source]?.[aspect];
    if (value !== undefined) return { value: value as NonNullable<Claim[Aspect]>, source };
  }
  return undefined;
}

function statedClaims(column: SourceColumn, input: MappingInput): Claims {
  const { name, declared } = column;
  const own = { name: storableName(name), ...conventionClaim(name, input) };
  const claims = { flag: flagClaim(column, input), table: tableClaim(name, input) };
  if (declared?.source === 'path') return { ...claims, path: { role: 'dimension', ...own } };
  const claim = declaredClaim(column);
  // Query results give their columns a meaning that is more specific than a declared role.
  return { ...claims, file: { ...claim, ...own } };
}

function flagClaim(column: SourceColumn, input: MappingInput): Claim {
  const { name, declared } = column;
  const { hints } = input;
  if (isIn(hints.skipped, name)) return ignoredClaim('skipped on request');
  if (conventionClaim(name, input).role === 'measure_name' || declared?.role === 'measure_name') {
    if (hints.measureName !== undefined) return ignoredClaim('replaced by --measure-name');
    if (isIn([MEASURE_NAME], name)) return {};
  }
  if (!hasRoleFlag(name, hints)) return {};
  const measure = Object.entries(hints.measures).find(([each]) => isIn([each], name));
  if (measure === undefined) return { role: 'dimension', type: 'varchar' };
  return { role: 'measure', ...(measure[1] !== undefined && { type: measure[1] }) };
}

function tableClaim(name: string, input: MappingInput): Claim {
  // A table of points without tags has a dimension `_measurement`, which only repeats this name.
  if (conventionClaim(name, input).role === 'measure_name') return {};
  const known = tableColumnOf(name, input.table) ?? tableColumnOf(storableName(name), input.table);
  if (known === undefined) return {};
  return { role: known.isDimension ? 'dimension' : 'measure', type: known.type, name: known.name };
}

function declaredClaim({ declared, profile }: SourceColumn): Claim {
  if (declared === undefined) return {};
  const { role, type, mayHoldTimestamps } = declared;
  // A time column that is not the time of the rows is an ordinary measure.
  const claim: Claim = role === undefined ? {} : { role: role === 'time' ? 'measure' : role };
  const { times, filled, doubtful } = profile;
  const isTimestamp = mayHoldTimestamps && times > 0 && times === filled - doubtful;
  if (type === undefined || isTimestamp) return claim;
  return { ...claim, type: type === 'bigint' ? numberType(profile, '.') : type };
}

/** Recognises the query results of Timestream and of InfluxDB 2 by their column names. */
function conventionClaim(name: string, { columns }: MappingInput): Claim {
  if (name === '') return ignoredClaim('the header gives them no name', '--columns');
  const lower = name.toLowerCase();
  const positions = positionsOf(columns);
  const indexOf = (wanted: string) => positions.get(wanted) ?? -1;
  const isInflux = ['_time', 'result', 'table'].every((each) => indexOf(each) >= 0);
  if (lower === (isInflux ? INFLUX_MEASURE_NAME : MEASURE_NAME)) return { role: 'measure_name' };
  if (isInflux && INFLUX_OWN.includes(lower)) {
    return ignoredClaim('InfluxDB adds it to every query result', measureFlag(name));
  }
  if (isInflux && indexOf('_value') >= 0 && !lower.startsWith('_value'))
    return { role: 'dimension' };
  const type = STORED_TYPES.find((each) => lower === SINGLE_MEASURE + each);
  if (type !== undefined) return { role: 'measure', type, name: lower };
  // `SELECT *` returns the dimensions, then `measure_name` and `time`, then the measures.
  const at = indexOf(MEASURE_NAME);
  const isBefore = at >= 0 && indexOf('time') === at + 1 && indexOf(lower) < at;
  return isBefore ? { role: 'dimension' } : {};
}

/** Files can have thousands of columns, so their names are indexed only once. */
const positionCache = new WeakMap<readonly SourceColumn[], ReadonlyMap<string, number>>();

function positionsOf(columns: readonly SourceColumn[]): ReadonlyMap<string, number> {
  const positions =
    positionCache.get(columns) ?? new Map(columns.map(({ name }, at) => [name.toLowerCase(), at]));
  positionCache.set(columns, positions);
  return positions;
}

function guessedType({ name, profile }: SourceColumn, context: ColumnContext): StoredType {
  const kept = keptCells(profile, context.hints);
  if (hasBooleanLetters(name, profile)) return 'boolean';
  if (!context.isExact && hasUnits(profile, kept)) return 'double';
  const type = guessType(profile, decimalMarkOf(profile, context.decimal), kept);
  // A timestamp in an unknown time zone could be off by hours, so it is stored as a string.
  const { zone, zoneColumn } = context.time ?? {};
  const isPerRow = zoneColumn !== undefined && zoneIn(name) === undefined;
  const isUnclear = isPerRow || (zone === undefined && unclearZoneIn(name) !== undefined);
  return type === 'timestamp' && isUnclear && lacksZone({ format: 'iso' }, profile)
    ? 'varchar'
    : type;
}

function guessedRole(
  column: SourceColumn,
  type: StoredType,
  { context, isTyped }: { readonly context: ColumnContext; readonly isTyped: boolean },
): Claim {
  const { name, profile } = column;
  if (isEmpty(column, context, isTyped && type === 'varchar')) {
    return ignoredClaim('the column has no values', measureFlag(`${name}:varchar`));
  }
  if (context.time === undefined) return { role: 'measure' };
  if (isRowNumber(name, profile)) return ignoredClaim('row numbers', measureFlag(name));
  // A new dimension would split the table's existing series.
  const wouldSplit = context.table.length > 0 || isTimeDetail(name, profile, context.time);
  const isDimension = !wouldSplit && isLikelyDimension(column, type, context);
  return { role: isDimension ? 'dimension' : 'measure' };
}

function isEmpty({ profile }: SourceColumn, { isExact, hints }: MappingInput, isString: boolean) {
  const { filled, doubtful, words, nans, markers } = profile;
  // In a file with explicit nulls, `none`, `-` and the empty string are ordinary strings.
  if (isExact && isString) return filled === 0 && markers.size === 0;
  if (wordsOf(profile, hints).length > 0) return false;
  return filled === (isExact ? nans : doubtful - words);
}

function ignoredClaim(reason: string, flag?: string): Claim {
  return { role: 'ignored', ignored: { reason, ...(flag !== undefined && { flag }) } };
}

function measureFlag(value: string): string {
  return `--measures ${flagValue(value)}`;
}

/** Sanitises a name: replaces characters and escapes prefixes that Timestream rejects. */
function storableName(name: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: names must not have them
  const plain = name.replace(/[":\u0000-\u001f\u2028\u2029]/g, '_');
  return /^(?:ts_|measure_value|measure_name|time$)/.test(plain) ? `_${plain}` : plain;
}
