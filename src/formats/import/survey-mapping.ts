/** Infers the mapping for surveyed files, or returns the questions that the user must answer. */
import { type Guess, guessMapping, type MappingHints, type TableColumn } from '../guess-mapping.ts';
import type { Survey } from './survey.ts';

export interface MappingSource {
  /** The columns of the table, if it exists. */
  readonly table: readonly TableColumn[];
  readonly measureName: string;
  readonly hints: MappingHints;
  /** Whether the files are machine-written, so that their strings are taken literally. */
  readonly isExact?: boolean;
}

/** Returns undefined if all files are line protocol, which is self-describing. */
export function surveyMapping(
  { files, profile }: Survey,
  { table, measureName, hints, isExact = false }: MappingSource,
): Guess | undefined {
  if (files.every(({ kind }) => kind === 'lines')) return undefined;
  const isParquet = files.every(({ kind }) => kind === 'parquet');
  const layouts = files.flatMap(({ layout }) => layout ?? []);
  return guessMapping({
    columns: profile.columns,
    rows: profile.kept,
    table,
    measureName,
    zone: layouts.find(({ zone }) => zone !== undefined)?.zone,
    separator: layouts[0]?.separator ?? ',',
    isExact:
      isExact || files.every(({ kind, layout }) => kind === 'parquet' || layout?.isExact === true),
    // Parquet numbers are typed, so their decimal mark is never ambiguous.
    hints: isParquet ? { ...hints, decimal: hints.decimal ?? '.' } : hints,
  });
}
