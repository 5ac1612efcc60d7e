/**
 * Scalar SQL functions that are written in TypeScript, because DuckDB has no function with the same
 * results. The engine calls them from SQL by name, with values in physical form (analyse/types.ts).
 * A thrown Error fails the query with its message.
 *
 * Most process one row, and are defined in tables keyed by signature. Functions over long lists,
 * such as time series, process whole vectors (ScalarFunction) and read the engine's columns
 * directly.
 *
 *     'fn_split(varchar, varchar, bigint) -> varchar[]': splitLimited
 *     'fn_add_up(double?, double[]?) -> double': …      is also called if an argument is NULL
 *
 * All names begin with `fn_`, a prefix that no DuckDB function uses.
 */
import { assertDefined } from '../../base/assert.ts';
import type { RowFunction, ScalarFunction, VectorType, VectorValue } from '../../engine/api.ts';

export type SqlFunction = ScalarFunction | RowFunction<readonly VectorValue[]>;

interface Entry<Key, Value> {
  readonly key: Key;
  readonly value: Value | null;
}

/** The TypeScript types of the values that are not NULL, by the names that signatures use. */
interface Values {
  boolean: boolean;
  integer: number;
  bigint: bigint;
  double: number;
  varchar: string;
  text_entry: Entry<string, string>;
  number_entry: Entry<number, number>;
  weighted: { readonly v: number | null; readonly w: number | null };
}

const struct = (...fields: readonly (readonly [string, VectorType])[]) => ({ struct: fields });

const TYPES: Readonly<Record<keyof Values, VectorType>> = {
  boolean: 'boolean',
  integer: 'integer',
  bigint: 'bigint',
  double: 'double',
  varchar: 'varchar',
  text_entry: struct(['key', 'varchar'], ['value', 'varchar']),
  number_entry: struct(['key', 'double'], ['value', 'double']),
  weighted: struct(['v', 'double'], ['w', 'double']),
};

type ValueOf<T extends string> = T extends `${infer Element}[]`
  ? readonly (ValueOf<Element> | null)[]
  : T extends keyof Values
    ? Values[T]
    : never;

type ArgumentOf<T extends string> = T extends `${infer Nullable}?`
  ? ValueOf<Nullable> | null
  : ValueOf<T>;

type ArgumentsOf<T extends string> = T extends `${infer First}, ${infer Others}`
  ? [ArgumentOf<First>, ...ArgumentsOf<Others>]
  : [ArgumentOf<T>];

/** The type of a function that computes one row, by its signature. */
type Body<Signature extends string> =
  Signature extends `${string}(${infer Parameters}) -> ${infer Result}`
    ? (...values: ArgumentsOf<Parameters>) => ValueOf<Result> | null
    : never;

export function defineFunctions<Signature extends string>(
  bodies: {
    readonly [S in Signature]: Body<S>;
  },
): readonly SqlFunction[] {
  return Object.entries(bodies).map(([signature, apply]) => {
    const [, name, parameters, result] = assertDefined(
      /^(\w+)\((.+)\) -> (\S+)$/.exec(signature),
      'a signature',
    );
    return {
      name: assertDefined(name, 'a name'),
      parameters: assertDefined(parameters, 'parameters').split(', ').map(typeNamed),
      result: typeNamed(assertDefined(result, 'a result')),
      nulls: parameters?.includes('?') ? 'called' : 'propagate',
      // The engine passes the types in the signature, which are the types that the body declares.
      apply: apply as RowFunction<readonly VectorValue[]>['apply'],
    };
  });
}

function typeNamed(text: string): VectorType {
  const name = text.replace('?', '');
  if (name.endsWith('[]')) return { list: typeNamed(name.slice(0, -2)) };
  return assertDefined(TYPES[name as keyof Values], `the type ${name}`);
}
