/** Infers the mapping for surveyed files, or returns the questions that the user must answer. */
import { type Guess, guessMapping, type MappingHints, type TableColumn } from '../guess-mapping.ts';
import type { Survey } from './survey.ts';

export interface MappingSource {
  /** The columns of the table, if it exists. */
  readonly table: readonly TableColumn[];
  readonly measureName: string;
  readonly hints: MappingHints;
  /** Whether a program has written the files so that texts in them are what they say. */
  readonly isExact?: boolean;
}

/** Undefined if all files are line protocol, which says itself what its fields are. */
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
    // Numbers of Parquet are no texts that somebody wrote.
    hints: isParquet ? { ...hints, decimal: hints.decimal ?? '.' } : hints,
  });
}
