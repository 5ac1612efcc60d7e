/**
 * The description of a function as data: signature, behaviour, documentation, lowering. The type
 * checker, SHOW FUNCTIONS, the lowering and the reference documentation all use it.
 *
 * Signatures are written the way the documentation prints them and parsed once (signature.ts):
 *
 *     (varchar, bigint) -> varchar
 *     <T orderable>(array(T)) -> T
 *     <T, U>(array(T), (T) -> U) -> array(U)
 *     (varchar, varchar, varchar...) -> varchar        the last parameter may repeat, or be absent
 *     <ANY>(varchar, ANY...) -> varchar                each such argument keeps its own type
 *
 * A lowering gets its arguments as SQL in physical form (query/analyse/types.ts). They are coerced
 * to the types of the parameters, and parenthesised where needed. The SQL must not repeat an
 * argument, because its length would then grow exponentially with nesting. `bound` (sql-text.ts)
 * gives an argument a name that can be repeated.
 */
import { AssertionError } from '../../../base/assert.ts';
import type { SqlType, TypeTrait } from '../types.ts';

/** A type with variables. `type` is the outer type, and `inner` holds the nested patterns. */
export type TypePattern =
  | { readonly kind: 'variable'; readonly name: string }
  | { readonly kind: 'type'; readonly type: SqlType; readonly inner: readonly TypePattern[] };

export interface TypeVariable {
  readonly name: string;
  readonly trait?: TypeTrait;
}

/** Values that are constant during one execution of a statement, but unknown to its analysis. */
export interface Constants {
  /** The value of `now()`. */
  readonly nowNanos: bigint;
}

export interface CallTypes {
  readonly arguments: readonly SqlType[];
  readonly result: SqlType;
  /** Whether the call is an aggregate with DISTINCT. */
  readonly distinct?: boolean;
}

export type SqlTextOf = (args: readonly string[], types: CallTypes, context: Constants) => string;

/** One aggregate of DuckDB. The caller adds the DISTINCT, FILTER, ORDER BY and OVER of the call. */
export interface AggregatePart {
  readonly name: string;
  readonly args: readonly string[];
  /** Whether the aggregate always has a DISTINCT, as approx_distinct does. */
  readonly distinct?: boolean;
  /** A condition on the rows, which is combined with the FILTER of the call. */
  readonly filter?: string;
  /** An order that the aggregate needs. The ORDER BY of the call takes precedence. */
  readonly orderBy?: string;
}

/**
 * An aggregate call, usually a single DuckDB aggregate. `finish` builds the result from the
 * complete SQL of the parts (`sum(x) FILTER (…) OVER (…)`). Without it there is one part, which is
 * the result.
 */
export interface AggregateText {
  readonly parts: readonly AggregatePart[];
  readonly finish?: (parts: readonly string[]) => string;
}

export type AggregateTextOf = (
  args: readonly string[],
  types: CallTypes,
  context: Constants,
) => AggregateText;

export type Lowering =
  /** The SQL of an expression, or of a window call without its OVER. */
  | { readonly kind: 'sql'; readonly text: SqlTextOf }
  | { readonly kind: 'aggregate-sql'; readonly call: AggregateTextOf }
  /** The analyser and the lowering handle this form by its name. */
  | { readonly kind: 'special' }
  /** Only the name is known. The analyser reports that the function is not supported yet. */
  | { readonly kind: 'not-yet' };

/**
 * What a function's result depends on besides its arguments, in PostgreSQL's terms: nothing
 * (`immutable`), the time at which the statement runs (`stable`), or chance (`volatile`).
 */
export type Volatility = 'immutable' | 'stable' | 'volatile';

export interface FunctionOverload {
  readonly name: string;
  /** The name and the signature, which together identify the overload. Fast paths match this. */
  readonly id: string;
  readonly kind: 'scalar' | 'aggregate' | 'window';
  /** The signature as it is documented, such as `(varchar, bigint) -> varchar`. */
  readonly signature: string;
  readonly variables: readonly TypeVariable[];
  readonly parameters: readonly TypePattern[];
  /** Whether the last parameter can be repeated or left out. */
  readonly variadic: boolean;
  readonly result: TypePattern | ((args: readonly SqlType[]) => SqlType);
  readonly doc: string;
  readonly example?: string;
  /** `propagate`: a NULL argument makes the result NULL. `called`: the function handles NULLs. */
  readonly nulls: 'propagate' | 'called';
  /** The texts of the errors that the function can raise. */
  readonly errors: readonly string[];
  readonly volatility: Volatility;
  readonly lower: Lowering;
  /** For a variant that sorts the rows of its frame (arrival.ts), the overload that it is made of. */
  readonly unsorted?: FunctionOverload;
}

const NO_CLOCK: Constants = {
  get nowNanos(): bigint {
    throw new AssertionError('a function that reads the clock must be declared stable');
  },
};

/**
 * Returns the constants that a call may read. A function that reads the clock without declaring it
 * fails in its first test, so its value cannot be frozen in a cached plan unnoticed.
 */
export function constantsFor({ volatility }: FunctionOverload, constants: Constants): Constants {
  return volatility === 'stable' ? constants : NO_CLOCK;
}
