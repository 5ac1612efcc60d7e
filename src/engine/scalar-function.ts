/**
 * Describes functions that are written in TypeScript and called by SQL with whole vectors.
 *
 * `run` gets up to 2,048 rows at once. If `nulls` is 'propagate', a row with a NULL argument is
 * NULL in the result, whatever `run` writes there. `run` may then compute all rows, but must accept
 * any value in those that are NULL. If it is 'called', the function handles NULL itself. An error
 * that it throws ends the statement with the message of that error. Most functions are written for
 * single values, with perRow().
 */
import type { VectorView } from '../base/rows/vector-view.ts';
import type { ResultVector, VectorType } from './vector.ts';

/** A parameter of type 'any' accepts every type. The view has the actual type. */
export type ArgumentType = VectorType | 'any';

export interface ScalarFunction {
  /** Registering a name again with other parameters adds an overload. */
  readonly name: string;
  readonly parameters: readonly ArgumentType[];
  readonly result: VectorType;
  readonly nulls: 'propagate' | 'called';
  /**
   * Computes `rows` rows. The views are valid only during the call, because DuckDB owns their
   * strings.
   */
  run(args: readonly VectorView[], rows: number, out: ResultVector): void;
}

/**
 * The value of one row. It is a bigint for bigint columns, a number for integer and double, an
 * array for lists, and an object with the names of the fields for structs.
 */
export type VectorValue =
  | null
  | boolean
  | number
  | bigint
  | string
  | readonly VectorValue[]
  | { readonly [field: string]: VectorValue };
