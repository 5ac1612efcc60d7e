/**
 * Calls of scalar, aggregate and window functions.
 *
 * An aggregate or window call is added to the list of its SELECT (call-collector.ts), and a column
 * takes its place.
 */

import { textOf } from '../../parse/api.ts';
import type * as ast from '../../parse/ast.ts';
import type { Position } from '../../parse/ast.ts';
import { coerce, literal } from '../build.ts';
import { columnExpression, type Environment } from '../environment.ts';
import { analysisError, misplacedCall, notYet, syntaxError } from '../errors.ts';
import type { FunctionOverload } from '../functions/overload.ts';
import { mismatchText, overloadsOf, resolveFunction } from '../functions/registry.ts';
import type { ResolvedCall } from '../functions/resolve.ts';
import { sortKeys } from '../relations/ordering.ts';
import { windowSpecification } from '../relations/windows.ts';
import { keyOf } from '../relations/zoned-keys.ts';
import { structuralKey } from '../structural-key.ts';
import { isConstant } from '../tree.ts';
import type { Expression, ExpressionOf, SortKey } from '../typed.ts';
import { displayType, type SqlType, UNKNOWN, VARCHAR } from '../types.ts';
import { instantOf } from './instants.ts';
import { condition } from './operators.ts';

type Analyse = (node: ast.Expression, env: Environment) => Expression;

export function callExpression(node: ast.Call, env: Environment, analyse: Analyse): Expression {
  const name = node.name.parts
    .map((part) => part.name)
    .join('.')
    .toLowerCase();
  const kind = overloadsOf(name)[0]?.kind ?? 'scalar';
  if (node.over) return windowCall({ node, name, kind }, env, analyse);
  if (kind === 'window') {
    throw analysisError(node.at, `Window function ${name} requires an OVER clause`);
  }
  if (kind === 'aggregate') return aggregateCall(node, name, env, analyse);
  rejectAggregateClauses(node, name);
  const ofSession = node.arguments.length === 0 ? sessionValue(name, env) : undefined;
  if (ofSession !== undefined) return literal(ofSession, VARCHAR);
  const call = functionCall({ name, args: callArguments(node, env, analyse), at: node.at });
  return name === 'with_timezone' && !env.analysis.hasTimeZones ? instantOf(call) : call;
}

function sessionValue(name: string, { analysis }: Environment): string | undefined {
  if (name === 'current_user') return analysis.trinoSession?.user;
  return name === 'version' ? analysis.trinoSession?.version : undefined;
}

function rejectAggregateClauses(node: ast.Call, name: string): void {
  const clause =
    (node.distinct && 'DISTINCT') ||
    (node.filter && 'FILTER') ||
    (node.orderBy.length > 0 && 'ORDER BY') ||
    (node.star && '*');
  if (clause) throw syntaxError(node.at, `${clause} is not allowed for function ${name}`);
  rejectNullTreatment(node, name);
}

function rejectNullTreatment(node: ast.Call, name: string): void {
  if (node.nulls === undefined) return;
  throw analysisError(node.at, `Cannot specify null treatment clause for ${name} function`);
}

function callArguments(
  node: ast.Call,
  env: Environment,
  analyse: Analyse,
): readonly CallArgument[] {
  return node.arguments.map((argument) =>
    argument.kind === 'lambda' ? untypedLambda(argument, env, analyse) : analyse(argument, env),
  );
}

/**
 * The body is analysed only once for given parameter types. Its type is needed when the overload is
 * chosen and again when the call is built. Analysing it twice at each level would take 2^depth
 * steps for nested lambdas.
 */
function untypedLambda(node: ast.Lambda, env: Environment, analyse: Analyse): UntypedLambda {
  let known: { readonly types: string; readonly lambda: ExpressionOf<'lambda'> } | undefined;
  return {
    kind: 'untyped-lambda',
    parameterCount: node.parameters.length,
    analyse: (parameters) => {
      const types = parameters.map(displayType).join();
      if (known?.types !== types) {
        const body = (inner: Environment): Expression => analyse(node.body, inner);
        known = { types, lambda: typedLambda(node, parameters, { env, body }) };
      }
      return known.lambda;
    },
  };
}

interface LambdaSurroundings {
  readonly env: Environment;
  readonly body: (env: Environment) => Expression;
}

function typedLambda(
  node: ast.Lambda,
  types: readonly SqlType[],
  { env, body: analyseBody }: LambdaSurroundings,
): ExpressionOf<'lambda'> {
  const parameters = node.parameters.map(({ name }, at) => ({
    name,
    argument: env.analysis.argument(),
    type: types[at] ?? UNKNOWN,
  }));
  const lambda = { parameters, ...(env.lambda && { parent: env.lambda }) };
  const callContext = { kind: 'barred', clause: 'Lambda expression' } as const;
  const body = analyseBody({ ...env, lambda, callContext });
  const type = { kind: 'function', parameters: types, result: body.type } as const;
  return { kind: 'lambda', type, parameters, body };
}

// --- aggregates ---

function aggregateCall(
  node: ast.Call,
  name: string,
  env: Environment,
  analyse: Analyse,
): Expression {
  rejectNullTreatment(node, name);
  const { callContext, analysis } = env;
  if (callContext.kind === 'in-aggregate') {
    const displayed = textOf(node);
    throw analysisError(
      node.at,
      `Cannot nest aggregations inside aggregation '${callContext.name}': [${displayed}]`,
    );
  }
  if (callContext.kind === 'barred') {
    throw misplacedCall(node.at, callContext.clause, textOf(node));
  }
  // An aggregate cannot refer to the names of the select list.
  const { aliases: _, ...visible } = env;
  const inner: Environment = { ...visible, callContext: { kind: 'in-aggregate', name } };
  const { shared, result } = sharedParts(node, name, inner, analyse);
  const orderBy = sortKeys(node.orderBy, (each) => analyse(each, inner));
  if (node.distinct) checkDistinctOrder(node, shared.arguments, orderBy);
  const call = { ...shared, orderBy };
  return columnExpression(callContext.calls.aggregate(call, () => analysis.column(result)));
}

/**
 * Analyses the clauses that aggregate and window calls share, in the environment of the arguments.
 */
function sharedParts(node: ast.Call, name: string, inner: Environment, analyse: Analyse) {
  const countsKeys = name === 'approx_distinct' || (name === 'count' && node.distinct);
  const given = callArguments(node, inner, analyse).map((each) =>
    countsKeys && each.kind !== 'untyped-lambda' ? keyOf(each, inner.analysis) : each,
  );
  const { resolved, args } = resolveCall({ name, args: given, at: node.at });
  rejectVariableParameters(node, name, args);
  const filter = node.filter && filterOf(node.filter, inner, analyse);
  const { overload, result } = resolved;
  const { distinct } = node;
  return { shared: { overload, arguments: args, distinct, ...(filter && { filter }) }, result };
}

/**
 * The number of value arguments. Any further ones configure the aggregate, such as a percentile.
 */
function valueCount(name: string, argumentCount: number): number {
  if (name === 'approx_percentile') return argumentCount === 2 ? 1 : 2;
  return name === 'approx_distinct' ? 1 : argumentCount;
}

function rejectVariableParameters(node: ast.Call, name: string, args: readonly Expression[]): void {
  for (const [at, argument] of args.entries()) {
    if (at < valueCount(name, args.length) || isConstant(argument)) continue;
    throw analysisError(node.at, `Argument ${at + 1} of ${name} must be a constant`);
  }
}

/**
 * Rejects ordering a DISTINCT aggregate by anything other than its value. Rows with the same value
 * are merged, and may differ in all other columns.
 */
function checkDistinctOrder(
  { at }: ast.Call,
  args: readonly Expression[],
  orderBy: readonly SortKey[],
): void {
  const known = new Set(args.map(structuralKey));
  if (orderBy.every(({ expression }) => known.has(structuralKey(expression)))) return;
  const text =
    'For aggregate function with DISTINCT, ORDER BY expressions must appear in arguments';
  throw analysisError(at, text);
}

function filterOf(node: ast.Expression, env: Environment, analyse: Analyse): Expression {
  return condition(
    analyse(node, env),
    node.at,
    (type) => `FILTER clause must evaluate to a boolean: actual type ${type}`,
  );
}

// --- windows ---

const NULL_TREATING = new Set(['first_value', 'last_value', 'nth_value', 'lead', 'lag']);

interface NamedCall {
  readonly node: ast.Call;
  readonly name: string;
  readonly kind: FunctionOverload['kind'];
}

function windowCall(
  { node, name, kind }: NamedCall,
  env: Environment,
  analyse: Analyse,
): Expression {
  const { callContext, analysis } = env;
  if (callContext.kind === 'in-window') {
    throw analysisError(node.at, 'Cannot nest window functions inside window function arguments');
  }
  if (callContext.kind === 'in-aggregate') {
    const displayed = textOf(node);
    const text = `Cannot nest window functions inside aggregation '${callContext.name}': [${displayed}]`;
    throw analysisError(node.at, text);
  }
  if (callContext.kind === 'barred') {
    throw misplacedCall(node.at, callContext.clause, textOf(node));
  }
  if (callContext.barsWindows !== undefined) {
    throw analysisError(node.at, `${callContext.barsWindows} cannot contain window functions`);
  }
  if (kind === 'scalar') {
    if (overloadsOf(name).length === 0)
      throw syntaxError(node.at, `Function ${name} not registered`);
    throw analysisError(node.at, `Not a window function: ${name}`);
  }
  if (!NULL_TREATING.has(name)) rejectNullTreatment(node, name);
  if (kind === 'window' && node.filter) {
    throw analysisError(node.at, 'FILTER is not yet supported for window functions');
  }
  if (kind === 'window' && node.distinct) {
    throw analysisError(node.at, 'DISTINCT in window function parameters not yet supported');
  }
  if (node.orderBy.length > 0) {
    throw analysisError(node.at, 'Window function with ORDER BY is not supported');
  }
  const inner: Environment = {
    ...env,
    callContext: { kind: 'in-window', calls: callContext.calls },
  };
  const { shared, result } = sharedParts(node, name, inner, analyse);
  const specification = windowSpecification(node.over, env.windows, (each) => analyse(each, inner));
  const partitionBy = specification.partitionBy.map((key) => keyOf(key, analysis));
  const call = { ...shared, ignoreNulls: node.nulls === 'ignore', ...specification, partitionBy };
  return columnExpression(callContext.calls.window(call, () => analysis.column(result)));
}

/** A lambda whose type is found once the types of its parameters are known. */
export interface UntypedLambda {
  readonly kind: 'untyped-lambda';
  readonly parameterCount: number;
  readonly analyse: (parameters: readonly SqlType[]) => Expression & { readonly kind: 'lambda' };
}

/**
 * Chooses a call's overload and coerces its arguments. AWS reports a call that matches no overload
 * as invalid syntax. The error here says the same, followed by the reason.
 */
export type CallArgument = Expression | UntypedLambda;

export interface Call {
  readonly name: string;
  readonly args: readonly CallArgument[];
  readonly at: Position;
}

export interface ResolvedArguments {
  readonly resolved: ResolvedCall;
  readonly args: readonly Expression[];
}

export function resolveCall({ name, args, at }: Call): ResolvedArguments {
  const resolution = resolveFunction(
    name,
    args.map((arg) =>
      arg.kind === 'untyped-lambda'
        ? {
            kind: 'lambda' as const,
            parameterCount: arg.parameterCount,
            resultOf: (parameters) => arg.analyse(parameters).body.type,
          }
        : arg.type,
    ),
  );
  switch (resolution.kind) {
    case 'unknown-function':
      throw syntaxError(at, `Function ${name} not registered`);
    case 'mismatch': {
      const displayed = args.map((arg) => ('type' in arg ? displayType(arg.type) : '<lambda>'));
      throw syntaxError(at, mismatchText(name, displayed, resolution.candidates));
    }
    case 'resolved':
      if (resolution.overload.lower.kind === 'not-yet') throw notYet(name);
      return {
        resolved: resolution,
        args: args.map((arg, at) => settle(arg, resolution.arguments[at])),
      };
  }
}

function settle(arg: CallArgument, type: SqlType | undefined): Expression {
  if (arg.kind !== 'untyped-lambda') return type === undefined ? arg : coerce(arg, type);
  if (type?.kind !== 'function') return arg.analyse([]);
  const lambda = arg.analyse(type.parameters);
  return { ...lambda, type, body: coerce(lambda.body, type.result) };
}

/** A call of a scalar function. */
export function functionCall(call: Call): Expression {
  const { resolved, args } = resolveCall(call);
  return {
    kind: 'call',
    overload: resolved.overload,
    type: resolved.result,
    arguments: args,
  };
}
