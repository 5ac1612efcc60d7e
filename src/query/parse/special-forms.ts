/**
 * Forms that look like calls but have their own syntax or evaluation rules.
 *
 * A form is recognised by its name and the following parenthesis, because some names are not
 * reserved. POSITION, SUBSTRING, TRIM and NORMALIZE, which differ only in syntax, become plain
 * calls.
 */
import type { Call, Case, CaseBranch, Cast, Expression, Extract, Lazy, Position } from './ast.ts';
import type { Cursor } from './cursor.ts';
import { ParseError } from './lexer.ts';
import { opensExpression } from './names.ts';
import { parseType } from './types.ts';

type Form = (cursor: Cursor, at: Position) => Expression;

const FORMS: Readonly<Record<string, Form>> = {
  CAST: (cursor, at) => parseCast(cursor, { safe: false, at }),
  TRY_CAST: (cursor, at) => parseCast(cursor, { safe: true, at }),
  EXTRACT: parseExtract,
  GROUPING: (cursor, at) => ({ kind: 'grouping', columns: expressions(cursor), at }),
  EXISTS: parseExists,
  NORMALIZE: parseNormalize,
  IF: lazy('if', 2, 3, 'two or three arguments'),
  COALESCE: lazy('coalesce', 2, Infinity, 'two arguments or more'),
  NULLIF: lazy('nullif', 2, 2, 'two arguments'),
  TRY: lazy('try', 1, 1, 'one argument'),
  ROW: (cursor, at) => ({ kind: 'row', items: expressions(cursor), at }),
  POSITION: parsePosition,
  SUBSTRING: parseSubstring,
  TRIM: parseTrim,
};

/** Words after which `(` does not open the arguments of a plain call. */
export const FORM_NAMES: ReadonlySet<string> = new Set(Object.keys(FORMS));

/** Reads the special form that begins here, if there is one. */
export function parseSpecialForm(cursor: Cursor): Expression | undefined {
  const { word, at } = cursor.peek();
  if (word === 'CASE') return parseCase(cursor);
  if (!cursor.isSymbol('(', 1)) return undefined;
  const form = Object.hasOwn(FORMS, word) ? FORMS[word] : undefined;
  if (form === undefined) return undefined;
  cursor.next();
  return form(cursor, at);
}

function expressions(cursor: Cursor): readonly Expression[] {
  return cursor.enclosedList((item) => item.expression());
}

export function plainCall(name: string, args: readonly Expression[], at: Position): Call {
  const parts = [{ kind: 'identifier', name, at } as const];
  return {
    kind: 'call',
    name: { kind: 'qualified-name', parts, at },
    arguments: args,
    star: false,
    distinct: false,
    orderBy: [],
    filter: undefined,
    nulls: undefined,
    over: undefined,
    at,
  };
}

function parseCase(cursor: Cursor): Case {
  const { at } = cursor.next();
  const operand = cursor.isWord('WHEN') ? undefined : cursor.expression();
  const branches = [parseBranch(cursor)];
  while (cursor.isWord('WHEN')) branches.push(parseBranch(cursor));
  const otherwise = cursor.takeWord('ELSE') ? cursor.expression() : undefined;
  cursor.expectWord('END');
  return { kind: 'case', operand, branches, otherwise, at };
}

function parseBranch(cursor: Cursor): CaseBranch {
  const { at } = cursor.expectWord('WHEN');
  const when = cursor.expression();
  cursor.expectWord('THEN');
  return { kind: 'when', when, result: cursor.expression(), at };
}

function parseCast(cursor: Cursor, form: { readonly safe: boolean; readonly at: Position }): Cast {
  cursor.expectSymbol('(');
  const operand = cursor.expression();
  cursor.expectWord('AS');
  const type = parseType(cursor);
  cursor.expectSymbol(')');
  return { kind: 'cast', operand, type, safe: form.safe, at: form.at };
}

function parseExtract(cursor: Cursor, at: Position): Extract {
  cursor.expectSymbol('(');
  const { kind, word } = cursor.peek();
  if (kind !== 'word' || !cursor.isIdentifier()) throw cursor.error('a field such as YEAR');
  cursor.next();
  cursor.expectWord('FROM');
  const source = cursor.expression();
  cursor.expectSymbol(')');
  return { kind: 'extract', field: word, source, at };
}

function parseExists(cursor: Cursor, at: Position): Expression {
  cursor.expectSymbol('(');
  const query = cursor.query();
  cursor.expectSymbol(')');
  return { kind: 'exists', query, at };
}

const NORMAL_FORMS: ReadonlySet<string> = new Set(['NFC', 'NFD', 'NFKC', 'NFKD']);

function parseNormalize(cursor: Cursor, at: Position): Expression {
  cursor.expectSymbol('(');
  const text = cursor.expression();
  let form = 'NFC';
  if (cursor.takeSymbol(',')) {
    if (!cursor.isAnyWord(NORMAL_FORMS)) throw cursor.error('NFC, NFD, NFKC or NFKD');
    form = cursor.next().word;
  }
  cursor.expectSymbol(')');
  return plainCall('normalize', [text, { kind: 'string-literal', value: form, at }], at);
}

function lazy(form: Lazy['form'], least: number, most: number, takes: string): Form {
  return (cursor, at) => {
    const operands = expressions(cursor);
    if (operands.length < least || operands.length > most) {
      throw new ParseError(at, `${form}() takes ${takes}`);
    }
    return { kind: 'lazy', form, operands, at };
  };
}

/** position(needle IN text) */
function parsePosition(cursor: Cursor, at: Position): Expression {
  cursor.expectSymbol('(');
  const needle = cursor.value();
  if (!cursor.takeWord('IN')) return plainCall('position', parseMore(cursor, needle), at);
  const text = cursor.value();
  cursor.expectSymbol(')');
  return plainCall('strpos', [text, needle], at);
}

/** substring(text FROM start [FOR length]), or with commas. */
function parseSubstring(cursor: Cursor, at: Position): Expression {
  cursor.expectSymbol('(');
  const args = [cursor.expression()];
  if (!cursor.takeWord('FROM')) return plainCall('substring', parseMore(cursor, args[0]), at);
  args.push(cursor.expression());
  if (cursor.takeWord('FOR')) args.push(cursor.expression());
  cursor.expectSymbol(')');
  return plainCall('substring', args, at);
}

const TRIMS: Readonly<Record<string, string>> = {
  LEADING: 'ltrim',
  TRAILING: 'rtrim',
  BOTH: 'trim',
};

/** trim([LEADING | TRAILING | BOTH] [characters] FROM text), or trim(text [, characters]). */
function parseTrim(cursor: Cursor, at: Position): Expression {
  cursor.expectSymbol('(');
  const { word } = cursor.peek();
  const sided =
    Object.hasOwn(TRIMS, word) && (opensExpression(cursor, 1) || cursor.isWord('FROM', 1));
  const name = (sided ? TRIMS[word] : undefined) ?? 'trim';
  if (sided) cursor.next();
  const characters = sided && cursor.isWord('FROM') ? undefined : cursor.expression();
  if (!sided && !cursor.isWord('FROM')) return plainCall(name, parseMore(cursor, characters), at);
  cursor.expectWord('FROM');
  const text = cursor.expression();
  cursor.expectSymbol(')');
  return plainCall(name, characters === undefined ? [text] : [text, characters], at);
}

/** Reads the arguments of a plain call after the first. */
function parseMore(cursor: Cursor, first: Expression | undefined): readonly Expression[] {
  const args = first === undefined ? [] : [first];
  while (cursor.takeSymbol(',')) args.push(cursor.expression());
  cursor.expectSymbol(')');
  return args;
}
