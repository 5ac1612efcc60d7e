/**
 * Recognises functions of a string measure that a scan can evaluate itself. Strings are
 * dictionary-encoded, so the scan calls a function once for each distinct string, whereas SQL would
 * call it once for each row. condition-reader.ts uses this for filters, and kernel-rule.ts for
 * grouping keys. Nested calls become a column and a list of functions:
 *
 *     url_extract_host(json_extract_scalar(body, '$.link'))    body ─► JSON ─► URL
 */
import { translateJavaRegexp } from '../../base/text/java-regexp.ts';
import { readPath } from '../../base/text/json-value.ts';
import type { TextCondition, TextFunction } from '../../operators/api.ts';
import type { Constants } from '../analyse/functions/overload.ts';
import type { ColumnRef } from '../analyse/schema-lookup.ts';
import type { Expression } from '../analyse/typed.ts';
import { translateToRe2 } from '../functions/api.ts';
import { foldToNanos, foldToText } from './fold.ts';
import type { KernelInput } from './kernel-input.ts';
import { isMeasure } from './predicate.ts';

/** A string column, or the result of applying functions to a measure. */
export interface TextOperand {
  readonly column: ColumnRef;
  readonly functions?: readonly TextFunction[];
}

/** The most calls that may be nested. */
const FUNCTIONS_MAX = 4;

/**
 * Converts one call, given its second argument as a string and its third as an integer. Each is
 * undefined unless it is a constant. Returns undefined if the call is left to SQL.
 */
type ReadFunction = (
  argument: string | undefined,
  number: bigint | undefined,
) => TextFunction | undefined;

const FUNCTIONS: ReadonlyMap<string, ReadFunction> = new Map<string, ReadFunction>([
  ...(['protocol', 'host', 'path', 'query', 'fragment'] as const).map((component) => {
    const name = `url_extract_${component}` as const;
    return [`${name}(varchar) -> varchar`, () => ({ name })] as const;
  }),
  [
    'url_extract_parameter(varchar, varchar) -> varchar',
    (argument) =>
      argument === undefined ? undefined : { name: 'url_extract_parameter', argument },
  ],
  [
    'json_extract_scalar(varchar, varchar) -> varchar',
    (argument) => (isJsonPath(argument) ? { name: 'json_extract_scalar', argument } : undefined),
  ],
  ['regexp_extract(varchar, varchar) -> varchar', (pattern) => extraction(pattern, 0n)],
  ['regexp_extract(varchar, varchar, bigint) -> varchar', extraction],
]);
const LOWER = 'lower(varchar) -> varchar';

export class TextReader {
  readonly #input: KernelInput;
  readonly #constants: Constants;

  constructor(input: KernelInput, constants: Constants) {
    this.#input = input;
    this.#constants = constants;
  }

  /**
   * Returns undefined unless the expression is a string column, or supported calls on a measure.
   */
  operand(expression: Expression, depth = 0): TextOperand | undefined {
    const value = this.#input.resolve(expression);
    const column = this.#input.sourceOf(value);
    if (column !== undefined) return column.type.kind === 'varchar' ? { column } : undefined;
    if (value.kind !== 'call' || depth >= FUNCTIONS_MAX) return undefined;
    const [subject, second, third] = value.arguments;
    const applied = FUNCTIONS.get(value.overload.id)?.(
      second && foldToText(second, this.#constants),
      third && foldToNanos(third, this.#constants),
    );
    return applied && subject && withFunction(this.operand(subject, depth + 1), applied);
  }

  /**
   * Like operand(), for the value that `condition` tests. The outermost call may also be lower(),
   * if the condition compares only with ASCII strings.
   */
  tested(expression: Expression, condition: TextCondition): TextOperand | undefined {
    const value = this.#input.resolve(expression);
    if (value.kind !== 'call' || value.overload.id !== LOWER) return this.operand(value);
    const [subject] = value.arguments;
    if (subject === undefined || !distinguishesOnlyAscii(condition)) return undefined;
    return withFunction(this.operand(subject), { name: 'ascii_lower' });
  }
}

/** Functions of dimensions are left to two-phase aggregation, which evaluates them per series. */
function withFunction(
  operand: TextOperand | undefined,
  applied: TextFunction,
): TextOperand | undefined {
  if (operand === undefined || !isMeasure(operand.column)) return undefined;
  return { column: operand.column, functions: [...(operand.functions ?? []), applied] };
}

/** Whether the result stays the same if one character outside of ASCII is replaced by another. */
function distinguishesOnlyAscii(condition: TextCondition): boolean {
  const isAscii = (text: string): boolean => !/\P{ASCII}/u.test(text);
  if (condition.kind === 'in') return condition.texts.every(isAscii);
  if (condition.kind === 'like') return isAscii(condition.pattern);
  if (condition.kind !== 'compare') return false;
  return ['=', '<>'].includes(condition.operator) && isAscii(condition.text);
}

/** A group that does not exist is left to SQL, which raises the error. */
function extraction(pattern?: string, group?: bigint): TextFunction | undefined {
  if (pattern === undefined || group === undefined || !isLinearInV8(pattern)) return undefined;
  const exists = group >= 0n && group <= translateJavaRegexp(pattern).groupCount;
  return exists ? { name: 'regexp_extract', pattern, group: Number(group) } : undefined;
}

/** An invalid path is left to SQL, which raises the error. */
function isJsonPath(path: string | undefined): path is string {
  try {
    return path !== undefined && readPath(path) !== undefined;
  } catch {
    return false;
  }
}

/**
 * The limit on counts such as `a{20}` in a pattern. V8's linear engine, which takes over after
 * excessive backtracking, rejects higher ones.
 */
const REPETITIONS_MAX = 16;

/**
 * Whether the pattern is valid, and JavaScript matches it in linear time as RE2 does. The counts of
 * nested repetitions multiply, so repeated groups are left to RE2.
 */
export function isLinearInV8(pattern: string): boolean {
  if (translateToRe2(pattern) === undefined || /\)[*+{]/.test(pattern)) return false;
  const counts = [...pattern.matchAll(/[{,](\d+)/g)].map(([, digits]) => Number(digits));
  return counts.every((count) => count < REPETITIONS_MAX);
}
