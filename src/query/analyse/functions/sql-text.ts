/**
 * SQL fragments that the lowerings share: errors, binding a value to a name, lambdas, floor
 * division, days and nanoseconds.
 *
 * Errors are raised by a cast that fails: `CAST('<mark><text>' AS INTEGER)`. Unlike DuckDB's
 * error(), a cast is not volatile, so it can be used inside TRY() and is evaluated only for the
 * rows of its CASE branch. engine-texts.ts extracts the message from the failed cast's error.
 */
import { quotedText } from '../../../base/text/sql-quotes.ts';

export const ERROR_MARK = 'tessera:';

/**
 * SQL that fails with a fixed message when evaluated. `physical` is the expression's DuckDB type.
 */
export function raise(text: string, physical = 'INTEGER'): string {
  return raiseText(quotedText(ERROR_MARK + text), physical);
}

/** SQL that fails with a message computed at run time. */
export function raiseComputed(textExpression: string, physical = 'INTEGER'): string {
  return raiseText(`(${quotedText(ERROR_MARK)} || ${textExpression})`, physical);
}

function raiseText(expression: string, physical: string): string {
  const failing = `CAST(${expression} AS INTEGER)`;
  if (physical === 'INTEGER') return failing;
  return `CAST(CAST(${failing} AS VARCHAR) AS ${physical})`;
}

/** Expressions up to this length may be repeated, longer ones are bound to a name. */
const REPEATED_LENGTH_MAX = 80;

/** Whether an expression may be repeated. */
export function isCheap(text: string): boolean {
  return (
    text.length <= REPEATED_LENGTH_MAX &&
    !/\b(try_)?fn_|\b(lambda|SELECT)\b/.test(text) &&
    !isRandomText(text)
  );
}

/** Whether two copies of an expression may have different values. */
export function isRandomText(text: string): boolean {
  return text.includes('random(');
}

/**
 * Substitutes the value into the body. A short expression is repeated. Any other is evaluated only
 * once, by binding it to a name with a lambda over a one-element list.
 */
export function bound(value: string, body: (name: string) => string): string {
  if (isCheap(value)) return body(value);
  // No literal or name contains a NUL, so the marker cannot occur in one.
  const marker = `\u0000?${openBindings}\u0000`;
  openBindings++;
  let text: string;
  try {
    text = body(marker);
  } finally {
    openBindings--;
  }
  const taken = [...`${value} ${text}`.matchAll(/\bbound_(\d+)\b/g)].map((match) =>
    Number(match[1]),
  );
  const name = `bound_${Math.max(0, ...taken) + 1}`;
  return `list_transform([${value}], lambda ${name}: ${text.replaceAll(marker, name)})[1]`;
}

/**
 * The number of bindings whose body is being written. It keeps the markers of nested ones apart.
 */
let openBindings = 0;

/**
 * An unused name for the parameter of a lambda. The texts that the lambda's body contains do not
 * use it.
 */
export function freshName(prefix: string, ...texts: readonly string[]): string {
  let index = 1;
  while (texts.some((text) => text.includes(`${prefix}_${index}`))) index++;
  return `${prefix}_${index}`;
}

/**
 * The elements of a list at the positions in another list, or NULL if there is no such element.
 * DuckDB's list_select fails on constant lists, and gives wrong fields for a missing struct.
 */
export function pickedText(list: string, positions: string): string {
  return bound(list, (all) => {
    const at = freshName('position', all);
    return `list_transform(${positions}, lambda ${at}: list_extract(${all}, ${at}))`;
  });
}

/**
 * As `bound`, for any number of values. They become the fields of one struct, because each nested
 * lambda doubles the time that DuckDB takes for planning.
 */
export function boundAll(
  values: readonly string[],
  body: (names: readonly string[]) => string,
): string {
  const long = values.filter((value) => !isCheap(value));
  const [only] = long;
  if (only === undefined) return body(values);
  if (long.length === 1) {
    return bound(only, (name) => body(values.map((value) => (isCheap(value) ? value : name))));
  }
  const fields = long.map((value, at) => `f${at} := ${value}`);
  return bound(`struct_pack(${fields.join(', ')})`, (name) => {
    let field = 0;
    return body(values.map((value) => (isCheap(value) ? value : `${name}.f${field++}`)));
  });
}

/**
 * A field of a struct, referred to by position because its name may come from the user. Without the
 * cast, DuckDB would forget the field's type if the struct is a constant that evaluates to NULL.
 */
export function fieldText(struct: string, index: number, physical: string): string {
  return `CAST(struct_extract_at(${struct}, ${index + 1}) AS ${physical})`;
}

/** A list of one value, which is NULL if the value is. */
export function listOfOne(value: string): string {
  return bound(value, (x) => `(CASE WHEN ${x} IS NULL THEN NULL ELSE [${x}] END)`);
}

/** As `bound`, for two values. */
export function boundBoth(a: string, b: string, body: (a: string, b: string) => string): string {
  return boundAll([a, b], ([left = '', right = '']) => body(left, right));
}

/**
 * Applies a lambda to arguments, by replacing its parameters in the body. The lowering writes a
 * lambda as `lambda p, q: body` with parameters whose names are unique in the whole query, so they
 * can be replaced everywhere except in quotes. An argument that the body uses more than once should
 * be a name.
 */
export function applyLambda(lambda: string, args: readonly string[]): string {
  const { parameters, body } = readLambda(lambda);
  const values = new Map(parameters.map((name, at) => [name, args[at] ?? 'NULL']));
  return body.replace(/'(?:[^']|'')*'|"(?:[^"]|"")*"|[A-Za-z_][A-Za-z_0-9]*/g, (word) => {
    return values.get(word) ?? word;
  });
}

function readLambda(lambda: string) {
  const parts = /^lambda ([^:]*): ([\s\S]*?)$/.exec(lambda);
  const parameters = (parts?.[1] ?? '').split(',').map((name) => name.trim());
  return { parameters, body: `(${parts?.[2] ?? 'NULL'})` };
}

export const NANOS_PER_DAY = '86400000000000';

/** The quotient rounded down, for a positive constant divisor. */
function floorDivide(value: string, divisor: string): string {
  return bound(
    value,
    (x) => `(${x} // ${divisor} - CASE WHEN ${x} % ${divisor} < 0 THEN 1 ELSE 0 END)`,
  );
}

/** The largest multiple of a positive divisor that is not greater than the value. */
export function floorTo(value: string, divisor: string): string {
  return bound(
    value,
    // Nearly all values are positive, and a second remainder would double their cost.
    (x) =>
      `(CASE WHEN ${x} >= 0 THEN ${x} - ${x} % ${divisor} ` +
      `ELSE ${x} - ${x} % ${divisor} - CASE WHEN ${x} % ${divisor} < 0 THEN ${divisor} ELSE 0 END END)`,
  );
}

/** The days since the epoch of a timestamp, as an INTEGER. */
export function daysOfTimestamp(nanos: string): string {
  return `CAST(${floorDivide(nanos, NANOS_PER_DAY)} AS INTEGER)`;
}

/** Turns days since the epoch into a DuckDB DATE, for DuckDB's calendar functions. */
export function dateOfDays(days: string): string {
  return `(DATE '1970-01-01' + ${days})`;
}

export function nanosOfDay(nanos: string): string {
  return bound(nanos, (x) => `((${x} % ${NANOS_PER_DAY} + ${NANOS_PER_DAY}) % ${NANOS_PER_DAY})`);
}

/**
 * Formats a timestamp with DuckDB's strftime, which is several times faster than `otherwise`. It is
 * not used for times before 1970, nor for the maximum timestamp, which DuckDB treats as infinity.
 * DuckDB prints nanoseconds (`%n`) correctly only at the end of a format.
 */
export function timeText(nanos: string, format: string, otherwise: (x: string) => string): string {
  return bound(nanos, (x) => {
    const text = `strftime(make_timestamp_ns(${x}), ${quotedText(format)})`;
    return `CASE WHEN ${x} BETWEEN 0 AND ${2n ** 63n - 2n} THEN ${text} ELSE ${otherwise(x)} END`;
  });
}

export const NAN = `CAST('NaN' AS DOUBLE)`;
export const INFINITY = `CAST('Infinity' AS DOUBLE)`;

/** The text of an argument that is a string literal, or undefined. */
export function literalText(text: string): string | undefined {
  const parts = /^\(*(?:CAST\()?'((?:[^']|'')*)'(?: AS VARCHAR\))?(?:::VARCHAR)?\)*$/.exec(text);
  return parts?.[1]?.replaceAll("''", "'");
}

/**
 * The number of an argument that is a number literal, perhaps with a cast around it, or undefined.
 * It is never NULL or NaN.
 */
export function writtenNumber(text: string): string | undefined {
  const form =
    /^\(*(?:CAST\()?\(*'?(-?\d+(?:\.\d*)?(?:[eE][+-]?\d+)?)'?(?: AS [A-Z]+\))?(?:::[A-Z]+)?\)*$/;
  return form.exec(text)?.[1];
}

export function isNumberText(text: string): boolean {
  return writtenNumber(text) !== undefined;
}
