/**
 * Decides which cells of a column count as missing, and lists them so that none vanishes silently.
 * The built-in markers are defined in column-profile.ts.
 */
import { type ColumnDecision, flagValue, type IgnoredCells } from './column-decision.ts';
import {
  type ColumnProfile,
  isMissing,
  markerNumber,
  type Occurrences,
  type SourceColumn,
  TEXTS_MAX,
} from './column-profile.ts';
import type { Mapping } from './mapping.ts';
import { isIn, type MappingHints } from './mapping-input.ts';

/** Returns the sentinels, such as -999, that are far from all other numbers of the column. */
export function outlyingSentinels(
  { sentinels, smallest }: ColumnProfile,
  { missing = [], notMissing = [] }: MappingHints,
): readonly Occurrences[] {
  if (smallest === Number.POSITIVE_INFINITY) return [];
  const flagged = [...missing, ...notMissing].map(markerNumber);
  return [...sentinels]
    .filter(([value]) => smallest > value / 10 && !flagged.includes(value))
    .map(([, cells]) => cells);
}

/** Returns the strings of a column that are values, including markers that the user has kept. */
export function wordsOf(profile: ColumnProfile, hints: MappingHints): readonly Occurrences[] {
  return [...profile.texts.values(), ...keptMarkers(profile, hints)];
}

/** Returns the number of cells whose built-in marker the user has declared to be a value. */
export function keptCells(profile: ColumnProfile, hints: MappingHints): number {
  return total(keptMarkers(profile, hints));
}

function keptMarkers({ markers }: ColumnProfile, { notMissing = [] }: MappingHints) {
  return [...markers.values()].filter(({ text }) => isIn(notMissing, text));
}

function total(all: Iterable<Occurrences>): number {
  return [...all].reduce((sum, { count }) => sum + count, 0);
}

/** Lists the non-empty cells of a column that are not stored. */
export function ignoredCellsOf(
  { name: column, profile }: SourceColumn,
  { role, name, ignored }: ColumnDecision,
  { dimensions, measures, isExact, missing = [], notMissing = [] }: Mapping,
): readonly IgnoredCells[] {
  const markers = [...profile.markers.values()].filter(({ text }) => text !== '');
  if (ignored !== undefined) {
    const uncounted = markers.filter(({ text }) => isMissing(text) || isIn(missing, text));
    const cells = profile.filled + total(uncounted);
    return column === '' && cells === 0 ? [] : [{ column, cells, ...ignored }];
  }
  // A row without a time or a measure name is rejected.
  if (role !== 'dimension' && role !== 'measure') return [];
  const measure = role === 'measure' ? measures[name] : undefined;
  const isString =
    measure === undefined ? typeof dimensions[name] === 'string' : measure.type === 'varchar';
  const entry = (reason: string) => (found: Occurrences) => {
    const { text: marker, count: cells } = found;
    return { column, marker, cells, reason, flag: `--not-missing ${flagValue(marker)}` };
  };
  const builtIn = markers.filter(({ text }) => {
    if (isIn([...missing, ...notMissing], text)) return false;
    return !isString || (!isExact && isMissing(text));
  });
  const profiles = measure?.unit === undefined ? [profile] : [profile, profile.amounts!];
  const guessed = (measure?.missing ?? []).map(markerNumber);
  return [
    ...builtIn.map(entry('a missing-value marker')),
    ...profiles
      .flatMap(({ sentinels }) => guessed.flatMap((value) => sentinels.get(value) ?? []))
      .map(entry('a placeholder that is far from all other numbers')),
    ...missing.flatMap((marker) => {
      const counts = profiles.map((each) => countOf(marker, each)).filter((cells) => cells !== 0);
      return counts.map((cells) => ({ column, marker, cells, reason: 'declared missing' }));
    }),
  ];
}

/** Returns undefined if the marker may occur, but the profile does not count such values. */
function countOf(marker: string, profile: ColumnProfile): number | undefined {
  const { texts, markers, sentinels, smallest, largest } = profile;
  const value = markerNumber(marker);
  if (value >= smallest && value <= largest) return undefined;
  const words = [...texts.values(), ...markers.values()].filter(({ text }) => isIn([marker], text));
  if (words.length === 0 && Number.isNaN(value) && texts.size >= TEXTS_MAX) return undefined;
  return sentinels.get(value)?.count ?? total(words);
}
