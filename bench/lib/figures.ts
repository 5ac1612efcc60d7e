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

export function recordFigures(figures: Figures): void {
  const file = textFlag('figures');
  if (file !== undefined) appendFileSync(file, `${JSON.stringify(figures)}\n`);
}
