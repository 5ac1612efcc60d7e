/** Infers the mapping for surveyed files, or returns the questions that the user must answer. */
import { type Guess, guessMapping } from './guess-mapping.ts';
import type { MappingHints, TableColumn } from './mapping-input.ts';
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
  const { columns } = profile;
  // Annotated CSV declares the type of every column. A sheet leaves its plain strings undeclared.
  const isAnnotated =
    columns.some(({ declared }) => declared?.source === 'file' && declared.role !== undefined) &&
    columns.every(({ name, declared }) => name === '' || declared !== undefined);
  const layouts = files.flatMap(({ layout }) => layout ?? []);
  return guessMapping({
    columns,
    rows: profile.kept,
    table,
    measureName,
    zone: layouts.find(({ zone }) => zone !== undefined)?.zone,
    separator: layouts[0]?.separator ?? ',',
    isExact:
      isExact ||
      isAnnotated ||
      files.every(({ layout }) => layout === undefined || layout.isExact === true),
    hints,
  });
}
