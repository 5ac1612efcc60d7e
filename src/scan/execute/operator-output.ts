/** What the functions that run operators return to execute.ts. */

import type { ScanSource } from '../../engine/api.ts';
import type { FragmentResult } from '../../operators/api.ts';

/** The output of an operator, as a table that SQL or the root of the plan can read. */
export interface OpenOperator extends ScanSource {
  /** The rows of the tiles that it has opened, and how many of them it has read so far. */
  readonly rowsOpened: number;
  readonly rowsRead: number;
  /** The number of its rows, if that is known before they are read. */
  readonly rowsKnown?: number | undefined;
  /** The error that a cursor has passed to the engine, which may not report it. */
  readonly failure?: unknown;
  /** Present if the table holds files or decoded objects. Interrupt its readers before the call. */
  close?(): Promise<void>;
}

/** What an operator returns. Undefined means that it has given up. */
export type OperatorOutput = OpenOperator | FragmentResult | undefined;
