/** Counts and shows the row outcomes of a running import. */
import type { DoneRows, RejectedRow } from '../../src/formats/import/api.ts';
import { countText, rowsText } from '../texts.ts';

const FAULTS_SHOWN = 20;

/** The row counts so far, and the first few rejected rows. */
interface Outcome {
  readonly stored: number;
  readonly repeated: number;
  readonly refused: number;
  readonly empty: number;
  readonly faults: readonly RejectedRow[];
}

export const NOTHING: Outcome = { stored: 0, repeated: 0, refused: 0, empty: 0, faults: [] };

export function withRows(
  outcome: Outcome,
  { stored, repeated, rejected, empty }: DoneRows,
): Outcome {
  return {
    stored: outcome.stored + stored,
    repeated: outcome.repeated + repeated,
    refused: outcome.refused + rejected.length,
    empty: outcome.empty + empty,
    faults: [...outcome.faults, ...rejected].slice(0, FAULTS_SHOWN),
  };
}

export function Progress({ outcome, rows }: { outcome: Outcome; rows: number }) {
  const { stored, repeated, refused, empty } = outcome;
  return (
    <p role="status">
      <meter min={0} max={rows} value={stored + repeated + refused + empty} aria-label="Progress" />
      {rowsText(stored)} stored
      {repeated > 0 && `, ${countText(repeated)} already stored`}
      {empty > 0 && `, ${countText(empty)} without values`}
      {refused > 0 && `, ${countText(refused)} refused`}
    </p>
  );
}
