/**
 * Builds FunctionOverloads from the tables that describe functions. A table's keys are names and
 * signatures as they appear in the documentation.
 *
 *     'upper(varchar) -> varchar': { doc: 'The text in upper case.', lower: sql(upperText) },
 *     'stddev, stddev_samp(double) -> double': { … }                     two names
 *     abs: { signatures: NUMERIC, … }                                   several signatures
 */
import type { SqlType } from '../types.ts';
import type {
  AggregateTextOf,
  FunctionOverload,
  Lowering,
  SqlTextOf,
  Volatility,
} from './overload.ts';
import { parseSignature } from './signature.ts';

export interface Definition {
  /** Signatures besides that of the key, which may have none. */
  readonly signatures?: readonly string[];
  readonly doc: string;
  readonly example?: string;
  readonly nulls?: 'propagate' | 'called';
  readonly errors?: readonly string[];
  /** Only a `stable` function can read the clock. The default is `immutable`. */
  readonly volatility?: Volatility;
  /** Computes the type of the result if the signature cannot express it. */
  readonly result?: (args: readonly SqlType[]) => SqlType;
  /**
   * The default is DuckDB's aggregate of the same name, or for a scalar the TypeScript function of
   * this name with the prefix `fn_`.
   */
  readonly lower?: Lowering;
}

export type Definitions = Readonly<Record<string, Definition>>;

/** Matches the names and an optional signature. An operator's name may begin like a signature. */
const KEY = /^(.*?)([<(].*->.*)?$/;

type Kind = FunctionOverload['kind'];

function overloads(kind: Kind, definitions: Definitions): readonly FunctionOverload[] {
  return Object.entries(definitions).flatMap(([key, definition]) => {
    const { result, nulls = kind === 'scalar' ? 'propagate' : 'called' } = definition;
    const { doc, example, errors = [], volatility = 'immutable' } = definition;
    const [, list = '', signature] = KEY.exec(key) ?? [];
    const names = list.split(', ');
    const [own = ''] = names;
    const { lower = kind === 'aggregate' ? plain(own) : sameAs(`fn_${own}`) } = definition;
    const shared = {
      kind,
      doc,
      nulls,
      errors,
      volatility,
      lower,
      ...(example !== undefined && { example }),
    };
    const signatures = [signature ?? [], definition.signatures ?? []].flat();
    return names.flatMap((name) =>
      signatures.map((each) => {
        const parsed = parseSignature(each);
        const id = name + each;
        return { ...shared, name, id, signature: each, ...parsed, result: result ?? parsed.result };
      }),
    );
  });
}

export function scalars(definitions: Definitions): readonly FunctionOverload[] {
  return overloads('scalar', definitions);
}

export function aggregates(definitions: Definitions): readonly FunctionOverload[] {
  return overloads('aggregate', definitions);
}

export function windowOnly(definitions: Definitions): readonly FunctionOverload[] {
  return overloads('window', definitions);
}

export function sql(text: SqlTextOf): Lowering {
  return { kind: 'sql', text };
}

/** A call of a function with the arguments as they are. */
export const called =
  (name: string): SqlTextOf =>
  (args) =>
    `${name}(${args.join(', ')})`;

/** Lowers to an equivalent DuckDB or TypeScript function with a different name. */
export function sameAs(duckName: string): Lowering {
  return sql(called(duckName));
}

export function aggregateSql(call: AggregateTextOf): Lowering {
  return { kind: 'aggregate-sql', call };
}

/** A single aggregate of DuckDB, with the arguments as they are. */
export function plain(name: string): Lowering {
  return aggregateSql((args) => ({ parts: [{ name, args }] }));
}

export const NOT_YET: Lowering = { kind: 'not-yet' };
export const SPECIAL: Lowering = { kind: 'special' };
