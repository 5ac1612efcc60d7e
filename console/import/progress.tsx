/** Counts and shows the row outcomes of a running import. */
import type { DoneRows, RejectedRow } from '../../src/import/send/api.ts';
import { countText, rowsText } from '../texts.ts';

const ERRORS_LISTED_MAX = 20;

/** The row counts so far, and the first few rejected rows. */
interface Outcome {
  readonly stored: number;
  readonly repeated: number;
  readonly rejectedCount: number;
  readonly empty: number;
  readonly errors: readonly RejectedRow[];
}

export const NOTHING: Outcome = { stored: 0, repeated: 0, rejectedCount: 0, empty: 0, errors: [] };

export function withRows(
  outcome: Outcome,
  { stored, repeated, rejected, empty }: DoneRows,
): Outcome {
  return {
    stored: outcome.stored + stored,
    repeated: outcome.repeated + repeated,
    rejectedCount: outcome.rejectedCount + rejected.length,
    empty: outcome.empty + empty,
    errors: [...outcome.errors, ...rejected].slice(0, ERRORS_LISTED_MAX),
  };
}

export function Progress({ outcome, rows }: { outcome: Outcome; rows: number }) {
  const { stored, repeated, rejectedCount, empty } = outcome;
  return (
    <p role="status">
      <meter
        min={0}
        max={rows}
        value={stored + repeated + rejectedCount + empty}
        aria-label="Progress"
      />
      {rowsText(stored)} stored
      {repeated > 0 && `, ${countText(repeated)} already stored`}
      {empty > 0 && `, ${countText(empty)} without values`}
      {rejectedCount > 0 && `, ${countText(rejectedCount)} rejected`}
    </p>
  );
}
