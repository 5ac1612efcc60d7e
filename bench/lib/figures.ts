/** Passes results to `bench/report.ts`, as lines of JSON in the file that `--figures` names. */
import { appendFileSync } from 'node:fs';
import { textFlag } from './flags.ts';

/** Cells of one row of a published table. Several calls may fill the same row. */
export interface Figures {
  readonly table: string;
  readonly row: string;
  /** By the heading of their column. */
  readonly cells: Readonly<Record<string, number | string | undefined>>;
  /** Tessera's times divided by a peer's, and the line of the chart that shows them. */
  readonly chart?: { readonly line: string; readonly ratios: readonly number[] } | undefined;
}

/** Throws if a figure for the report is NaN or infinite, which JSON would turn into an empty cell. */
export function recordFigures(figures: Figures): void {
  const file = textFlag('figures');
  if (file === undefined) return;
  const { table, row, cells, chart } = figures;
  const values = [...Object.values(cells), ...(chart?.ratios ?? [])];
  if (values.some((value) => typeof value === 'number' && !Number.isFinite(value)))
    throw new Error(`the row "${row}" of the table "${table}" lacks a figure: ${values.join()}`);
  appendFileSync(file, `${JSON.stringify(figures)}\n`);
}

/** Adds a row to the table that says what was measured. */
export function recordVersion(row: string, version: string): void {
  recordFigures({ table: 'setup', row, cells: { 'measured with': version } });
}
