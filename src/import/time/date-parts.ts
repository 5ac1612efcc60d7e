/**
 * Finds dates that are split across columns: year, month and day (or day of the year), and
 * optionally minutes and seconds. The hour is detected as a time-of-day column (clock-column.ts).
 */
import type { ColumnProfile, SourceColumn } from '../infer/column-profile.ts';
import { DATE_PARTS, type DatePart } from './time-mapping.ts';

const PART_NAMES: Readonly<Record<DatePart | 'year', RegExp>> = {
  year: /^#?\s*(?:y{2,4}|year|yr|jahr|ann[ée]e|año|ano|anno|jaar|rok|år)$/i,
  month: /^(?:MM|mo|mon|month|monat|mois|mes|mese|maand|m[åa]ned)$/i,
  day: /^(?:dd|dy|day|tag|jour|d[ií]a|giorno|dag)$/i,
  dayOfYear: /^(?:doy|jday|jd|yday|julian(?:[ _]day)?|day[ _]?of[ _]?year)$/i,
  // Names that differ only in case get a suffix: after `MM` (month), `mm` (minute) is `mm_2`.
  minute: /^(?:mi|mn|min|minutes?|minuten?|mm_2)$/i,
  second: /^(?:ss|sec|seconds?|sekunden?|secondes?)$/i,
};

const RANGES: Readonly<Record<DatePart, readonly [number, number]>> = {
  month: [1, 12],
  day: [1, 31],
  dayOfYear: [1, 366],
  minute: [0, 59],
  second: [0, 60],
};

export interface FoundParts {
  readonly year: SourceColumn;
  readonly columns: readonly SourceColumn[];
  readonly names: Partial<Record<DatePart, string>>;
}

export function findDateParts(columns: readonly SourceColumn[]): FoundParts | undefined {
  const year = columns.find(({ name, profile }) => {
    const isFull = isWithin(profile, [1678, 2100]);
    return PART_NAMES.year.test(name) && (isFull || isWithin(profile, [0, 99]));
  });
  if (year === undefined) return undefined;
  const found = DATE_PARTS.flatMap((part) => {
    const column = columns.find(
      ({ name, profile }) => PART_NAMES[part].test(name) && isWithin(profile, RANGES[part]),
    );
    return column === undefined ? [] : [[part, column] as const];
  });
  return {
    year,
    columns: found.map(([, column]) => column),
    names: Object.fromEntries(found.map(([part, { name }]) => [part, name])),
  };
}

function isWithin(profile: ColumnProfile, [least, most]: readonly [number, number]): boolean {
  const { filled, doubtful, numbers, smallest, largest, isWhole } = profile;
  const isNumbers = filled > 0 && numbers['.'] >= filled - doubtful;
  return isNumbers && isWhole && smallest >= least && largest <= most;
}
