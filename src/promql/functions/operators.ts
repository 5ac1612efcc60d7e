/** The binary operators on numbers, and the precedence of all operators. */

type Operators<Result> = Record<string, (a: number, b: number) => Result>;

export const ARITHMETIC = new Map(
  Object.entries({
    '+': (a, b) => a + b,
    '-': (a, b) => a - b,
    '*': (a, b) => a * b,
    '/': (a, b) => a / b,
    '%': (a, b) => a % b,
    // IEEE 754 defines these powers as 1, whereas JavaScript has NaN.
    '^': (a, b) => (a === 1 || (a === -1 && Math.abs(b) === Infinity) ? 1 : a ** b),
    atan2: Math.atan2,
  } satisfies Operators<number>),
);

export const COMPARISONS = new Map(
  Object.entries({
    '==': (a, b) => a === b,
    '!=': (a, b) => a !== b,
    '<': (a, b) => a < b,
    '<=': (a, b) => a <= b,
    '>': (a, b) => a > b,
    '>=': (a, b) => a >= b,
  } satisfies Operators<boolean>),
);

export const SET_OPERATORS = ['and', 'or', 'unless'];

export const PRECEDENCE: ReadonlyMap<string, number> = new Map(
  ['or', 'and unless', '== != < <= > >=', '+ -', '* / % atan2', '^'].flatMap((operators, level) =>
    operators.split(' ').map((operator) => [operator, level] as const),
  ),
);

/** The lowest precedence within the right operand. Only `^` associates to the right. */
export function rightPrecedence(operator: string): number {
  return PRECEDENCE.get(operator)! + (operator === '^' ? 0 : 1);
}
