/**
 * Chooses the overload for a call.
 *
 * Every overload that the arguments fit, with coercions where needed, is a candidate. The one with
 * the lowest cost of coercions is chosen, and the one declared first if costs are equal. A type
 * variable becomes the common super type of its arguments.
 *
 * Lambdas have no type before the overload is known, so only the number of their parameters matters
 * for the choice. After it, the other arguments bind the type variables, and the caller is asked
 * for the types of the lambdas' bodies from left to right. These may bind further variables, as
 * `transform(a, x -> …)` binds U. A body may also widen a variable that its own parameters use:
 * `reduce(a, 0, (s, x) -> s + x, …)` over doubles has a state of type double.
 */
import { assert, assertDefined } from '../../../base/assert.ts';
import { coercionCost, commonSuperType } from '../expressions/coercion.ts';
import { hasTrait, innerTypes, type SqlType, sameType, UNKNOWN, withInnerTypes } from '../types.ts';
import type { FunctionOverload, TypePattern } from './overload.ts';

export interface LambdaArgument {
  readonly kind: 'lambda';
  readonly parameterCount: number;
  /**
   * Returns the type of the body for given types of the parameters, and throws if the body is
   * wrong.
   */
  readonly resultOf: (parameters: readonly SqlType[]) => SqlType;
}

export type Argument = SqlType | LambdaArgument;

export interface ResolvedCall {
  readonly kind: 'resolved';
  readonly overload: FunctionOverload;
  /** The type that each argument has to be coerced to, which is a `function` type for a lambda. */
  readonly arguments: readonly SqlType[];
  readonly result: SqlType;
}

export type Resolution =
  | ResolvedCall
  | { readonly kind: 'unknown-function' }
  | { readonly kind: 'mismatch'; readonly candidates: readonly FunctionOverload[] };

type Bindings = Map<string, SqlType>;

interface Candidate {
  readonly overload: FunctionOverload;
  readonly bindings: Bindings;
  readonly cost: number;
}

export function resolveAmong(
  overloads: readonly FunctionOverload[],
  args: readonly Argument[],
): Resolution {
  const [first] = overloads;
  if (first === undefined) return { kind: 'unknown-function' };
  if (overloads.every(({ lower }) => lower.kind === 'not-yet')) return unsupported(first, args);
  let best: Candidate | undefined;
  for (const overload of overloads) {
    const candidate = candidateOf(overload, args);
    if (candidate && (best === undefined || candidate.cost < best.cost)) best = candidate;
  }
  const resolved = best && settle(best, args);
  return resolved ?? { kind: 'mismatch', candidates: overloads };
}

/**
 * A function that is known only by name accepts any arguments. The caller reports it as
 * unsupported.
 */
function unsupported(overload: FunctionOverload, args: readonly Argument[]): ResolvedCall {
  const types = args.map((arg) => (arg.kind === 'lambda' ? UNKNOWN : arg));
  return { kind: 'resolved', overload, arguments: types, result: UNKNOWN };
}

/**
 * The pattern of the argument at a position. The last parameter of a variadic function is repeated.
 * The variable ANY is bound separately for each argument.
 */
function patternAt(overload: FunctionOverload, at: number): TypePattern | undefined {
  const last = overload.parameters.length - 1;
  const pattern = overload.parameters[overload.variadic ? Math.min(at, last) : at];
  const isAny = pattern?.kind === 'variable' && pattern.name === 'ANY';
  return isAny ? { kind: 'variable', name: `ANY ${at}` } : pattern;
}

function fitsArity(overload: FunctionOverload, count: number): boolean {
  const declared = overload.parameters.length;
  return overload.variadic ? count >= declared - 1 : count === declared;
}

function candidateOf(overload: FunctionOverload, args: readonly Argument[]): Candidate | undefined {
  if (!fitsArity(overload, args.length)) return undefined;
  const bindings: Bindings = new Map();
  for (const [at, arg] of args.entries()) {
    const pattern = patternAt(overload, at);
    if (pattern === undefined) return undefined;
    if (arg.kind === 'lambda') {
      if (pattern.kind !== 'type' || pattern.type.kind !== 'function') return undefined;
      if (pattern.inner.length - 1 !== arg.parameterCount) return undefined;
    } else if (!bind(pattern, arg, bindings)) return undefined;
  }
  for (const [variable, bound] of bindings) {
    const trait = overload.variables.find(({ name }) => name === variable.split(' ')[0])?.trait;
    if (trait && !hasTrait(bound, trait)) return undefined;
  }
  const cost = totalCost(overload, args, bindings);
  return cost === undefined ? undefined : { overload, bindings, cost };
}

function totalCost(
  overload: FunctionOverload,
  args: readonly Argument[],
  bindings: Bindings,
): number | undefined {
  let total = 0;
  for (const [at, arg] of args.entries()) {
    if (arg.kind === 'lambda') continue;
    const pattern = patternAt(overload, at);
    const cost = pattern && coercionCost(arg, instantiate(pattern, bindings));
    if (cost === undefined) return undefined;
    total += cost;
  }
  return total;
}

/**
 * Widens the type variables of the pattern so that the type fits. Returns false if that is
 * impossible.
 */
function bind(pattern: TypePattern, type: SqlType, bindings: Bindings): boolean {
  if (pattern.kind === 'variable') {
    const before = bindings.get(pattern.name);
    const after = before === undefined ? type : commonSuperType(before, type);
    if (after !== undefined) bindings.set(pattern.name, after);
    return after !== undefined;
  }
  // For a type without variables, the coercion check decides whether it fits.
  if (pattern.inner.length === 0) return true;
  const parts = innerTypes(type);
  const fits = type.kind === pattern.type.kind && parts.length === pattern.inner.length;
  if (!fits && type.kind !== 'unknown') return false;
  return pattern.inner.every((part, at) => bind(part, parts[at] ?? UNKNOWN, bindings));
}

/** The type that results from a pattern. A variable that is not bound gives the unknown type. */
export function instantiate(pattern: TypePattern, bindings: ReadonlyMap<string, SqlType>): SqlType {
  if (pattern.kind === 'variable') return bindings.get(pattern.name) ?? UNKNOWN;
  const inner = pattern.inner.map((part) => instantiate(part, bindings));
  return withInnerTypes(pattern.type, inner);
}

/**
 * Finds the types of the lambdas and then all others. Returns undefined if the result of a lambda
 * does not fit.
 */
function settle(candidate: Candidate, args: readonly Argument[]): ResolvedCall | undefined {
  const { overload, bindings } = candidate;
  for (const [at, arg] of args.entries()) {
    if (arg.kind !== 'lambda') continue;
    const pattern = patternAt(overload, at);
    assert(pattern?.kind === 'type', 'a lambda stands where a function is expected');
    if (!settleLambda(pattern.inner, arg, bindings)) return undefined;
  }
  const targets = args.map((_arg, at) => {
    const pattern = patternAt(overload, at);
    assert(pattern !== undefined, 'every argument has its parameter');
    return instantiate(pattern, bindings);
  });
  const result =
    typeof overload.result === 'function'
      ? overload.result(targets)
      : instantiate(overload.result, bindings);
  return { kind: 'resolved', overload, arguments: targets, result };
}

function settleLambda(
  pattern: readonly TypePattern[],
  lambda: LambdaArgument,
  bindings: Bindings,
): boolean {
  const parameters = pattern.slice(0, -1).map((inner) => instantiate(inner, bindings));
  const body = lambda.resultOf(parameters);
  const expected = assertDefined(pattern.at(-1), 'the result of a function');
  if (expected.kind === 'variable') {
    const bound = bindings.get(expected.name);
    const common = bound === undefined ? body : commonSuperType(bound, body);
    if (common === undefined) return false;
    bindings.set(expected.name, common);
    // The body is analysed again if it widened a variable of its own parameters. Types only get
    // wider, so this terminates.
    return (
      bound === undefined || sameType(common, bound) || settleLambda(pattern, lambda, bindings)
    );
  }
  if (expected.inner.length === 0) return coercionCost(body, expected.type) !== undefined;
  return bind(expected, body, bindings) && sameType(body, instantiate(expected, bindings));
}
