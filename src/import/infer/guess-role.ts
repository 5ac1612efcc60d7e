/**
 * Guesses the role of a column about which nothing is declared, from its name and its values.
 *
 *   low-cardinality strings, numbers with names like `id`              dimensions
 *   other numbers, booleans, timestamps; high-cardinality strings      measures
 */
import type { StoredType } from '../../base/types.ts';
import type { ColumnProfile, SourceColumn } from './column-profile.ts';
import { guessType, hasCodes, hasUnits } from './guess-types.ts';
import type { DecimalMark } from './number-text.ts';

const IDENTIFIER =
  /(?:^|[ _-])(?:id|nr|no|code|key|serial|channel|kanal|station|sensor|device|node|probe)$|[a-z]I[dD]$/i;
/** Names of columns that are row counters if their values increase by 1. */
const COUNTER = /^(?:no|nr|num(?:ber)?|nummer|id|index|idx|row|obs|lfd\.? ?nr|rec(?:ord)?)\.?$/i;
/**
 * The names that Tessera, pandas and pandas' Parquet files give to an unnamed first column. It
 * usually holds row numbers, which pandas and R write by default.
 */
const NAMELESS = /^(?:column_1|unnamed: \d+(?:\.\d+)?|__index_level_\d+__)$/i;
/** Names of string columns that change over time, and so do not identify a series. */
const REMARK =
  /^(?:state|status|zustand|mode|message|msg|notes?|comments?|remarks?|bemerkung|kommentar|description|text|error|event|level)$/i;
const NAME_LENGTH_MAX = 100;

export interface RowCounts {
  /** The number of rows. */
  readonly count: number;
  /** Whether rows share timestamps that only high-cardinality strings can tell apart. */
  readonly needsDimension?: boolean;
}

export function isLikelyDimension(
  { name, profile }: SourceColumn,
  type: StoredType,
  { count, needsDimension = false }: RowCounts,
): boolean {
  const { filled, repeats, longest } = profile;
  const isLabel = needsDimension || IDENTIFIER.test(name) || !holdsReadings(profile);
  const isText = type === 'varchar' && !REMARK.test(name) && isLabel;
  const isId = type === 'bigint' || (type === 'double' && profile.isWhole);
  const counts = COUNTER.test(name) && profile.steps > 0.9 * (filled - 1) && filled > 2;
  const isName = isText || (isId && IDENTIFIER.test(name) && (needsDimension || !counts));
  const isComplete = filled + (profile.markers.get('')?.count ?? 0) >= 0.9 * count;
  return isName && (repeats || needsDimension) && isComplete && longest <= NAME_LENGTH_MAX;
}

/** Whether strings hold measured values, each of which would start a series as a dimension. */
function holdsReadings(profile: ColumnProfile): boolean {
  const { numbers, filled, doubtful, isWhole, hasOversized } = profile;
  const mark = numbers[','] > numbers['.'] ? ',' : '.';
  if (hasUnits(profile)) return true;
  if (numbers[mark] === 0 || hasCodes(profile, mark) || hasOversized) return false;
  return isWhole ? numbers[mark] === filled - doubtful : numbers[mark] >= filled / 4;
}

/**
 * Whether a column holds integer ids in floating-point notation. pandas writes `1001.0` if any cell
 * of the column is empty, and R writes `1e+05`.
 */
export function isNumberedId(name: string, profile: ColumnProfile, mark: DecimalMark): boolean {
  const { isWhole, isPlain, shortened } = profile;
  if (!isWhole || isPlain || shortened !== undefined || !IDENTIFIER.test(name)) return false;
  return ['bigint', 'double'].includes(guessType(profile, mark));
}

/** Whether the column holds row numbers, possibly of concatenated or filtered tables. */
export function isRowNumber(name: string, profile: ColumnProfile): boolean {
  const { isWhole, smallest, filled, steps, differs } = profile;
  return NAMELESS.test(name) && isWhole && smallest >= 0 && (differs || steps > 0.9 * filled);
}
