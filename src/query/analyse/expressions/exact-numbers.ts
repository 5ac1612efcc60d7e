/**
 * Refuses to round an exact number to a double unless the statement asks for it: where the number
 * is stored in a double column, and where it is cast to `decimal`, for which a double stands in.
 *
 * Literals are checked here, and other values while the statement runs. Arithmetic with a double is
 * approximate, as everywhere in SQL, and so is a cast to double.
 */
import { textLiteral } from '../../../base/text/sql-quotes.ts';
import { DOUBLE_DIGITS, losesDigits } from '../../functions/api.ts';
import type { Position } from '../../parse/api.ts';
import { coerce, literal } from '../build.ts';
import { analysisError } from '../errors.ts';
import { castText } from '../functions/casts.ts';
import { scalars, sql } from '../functions/define.ts';
import { bound, raiseComputed } from '../functions/sql-text.ts';
import { walk } from '../tree.ts';
import type { ColumnId, Expression, Relation } from '../typed.ts';
import { BIGINT, DOUBLE, INTEGER, VARCHAR } from '../types.ts';

const ADVICE = 'Keep it in a bigint or varchar, or round it with CAST(… AS double)';

/** Statements cannot call these. The second argument continues the error after the number. */
const [OF_BIGINT, OF_TEXT, OF_DOUBLE] = scalars({
  'exact_double(bigint, varchar) -> double': {
    doc: 'The same number as a double.',
    lower: sql(([value = '', error = '']) =>
      bound(value, (x) => {
        const double = `CAST(${x} AS DOUBLE)`;
        return failingIf(`CAST(${double} AS HUGEINT) <> ${x}`, x, error, double);
      }),
    ),
  },
  'exact_double(varchar, varchar, integer) -> double': {
    doc: 'The double of a text, which keeps its digits up to a number of decimal places.',
    lower: sql(([value = '', error = '', scale = '']) =>
      bound(value, (x) => {
        const loses = `strlen(${x}) > ${DOUBLE_DIGITS} AND fn_loses_digits(${x}, ${scale})`;
        return failingIf(loses, x, error, castText(x, VARCHAR, DOUBLE));
      }),
    ),
  },
  'exact_bigint(double, varchar) -> bigint': {
    doc: 'The same number as an integer, unless the double may be a rounded one.',
    lower: sql(([value = '', error = '']) =>
      bound(value, (x) => {
        const isInexact = `${x} <> floor(${x}) OR abs(${x}) > ${Number.MAX_SAFE_INTEGER}`;
        return `CAST(${failingIf(isInexact, x, error, x)} AS BIGINT)`;
      }),
    ),
  },
});

/** Clients such as dbt send the values of an integer column as doubles. */
export function wholeNumber(value: Expression, column: string): Expression {
  const error = ` is not exactly an integer, as column '${column}' needs. Round it with CAST(… AS bigint)`;
  return {
    kind: 'call',
    overload: OF_DOUBLE!,
    type: BIGINT,
    arguments: [value, literal(error, VARCHAR)],
  };
}

function failingIf(condition: string, value: string, error: string, otherwise: string): string {
  const message = `${textLiteral('The number ')} || CAST(${value} AS VARCHAR) || ${error}`;
  return `CASE WHEN ${condition} THEN ${raiseComputed(message, 'DOUBLE')} ELSE ${otherwise} END`;
}

function errorEnd(target: string): string {
  return ` would lose digits ${target}. ${ADVICE}`;
}

/** The literal's number, if a double lacks some of its digits up to `scale` decimal places. */
function lostNumber(value: Expression, scale?: number): string | undefined {
  const double = coerce(value, DOUBLE);
  if (double.kind !== 'literal' || double.roundedFrom === undefined) return undefined;
  if (!losesDigits(double.roundedFrom, scale)) return undefined;
  return `${Number(double.value) < 0 ? '-' : ''}${double.roundedFrom}`;
}

function exactDouble(value: Expression, error: string, scale = 0): Expression {
  const isText = value.type.kind === 'varchar';
  const args = [value, literal(error, VARCHAR), ...(isText ? [literal(scale, INTEGER)] : [])];
  return { kind: 'call', overload: (isText ? OF_TEXT : OF_BIGINT)!, type: DOUBLE, arguments: args };
}

/** The double of a cast to decimal, before it is rounded. Undefined if a plain cast is exact. */
export function decimalOperand(
  value: Expression,
  { scale, isTry, at }: { readonly scale: number; readonly isTry: boolean; readonly at: Position },
): Expression | undefined {
  const error = errorEnd('as a decimal, which is a double here');
  if (value.type.kind === 'bigint' || value.type.kind === 'varchar') {
    const exact = exactDouble(value, error, scale);
    return isTry ? { kind: 'try', type: DOUBLE, value: exact } : exact;
  }
  const lost = value.type.kind === 'double' ? lostNumber(value, scale) : undefined;
  if (lost === undefined) return undefined;
  if (isTry) return literal(null, DOUBLE);
  throw analysisError(at, `The number ${lost}${error}`);
}

/** The numbers that a statement stores, which are columns of `relation`. */
export class StoredNumbers {
  /** For each column, the expressions whose values it has. */
  readonly #sources = new Map<ColumnId, readonly Expression[]>();

  constructor(relation: Relation) {
    walk(relation, { relation: (each) => this.#note(each) });
  }

  /**
   * Returns a conversion that checks each value for a double column, or undefined if a
   * plain coercion will do. Throws ValidationException.
   */
  checked(value: Expression, at: Position): Expression | undefined {
    const error = errorEnd('in a double column');
    let isConstant = true;
    // Iterating over a Set also visits what is added to it.
    const origins = new Set([value]);
    for (const origin of origins) {
      const sources = this.#sourcesOf(origin);
      for (const source of sources ?? []) origins.add(source);
      if (sources !== undefined) continue;
      isConstant &&= origin.kind === 'literal';
      const lost = lostNumber(origin);
      if (lost !== undefined) throw analysisError(at, `The number ${lost}${error}`);
    }
    return value.type.kind === 'bigint' && !isConstant ? exactDouble(value, error) : undefined;
  }

  /** Undefined unless the expression only passes on the values of others. */
  #sourcesOf(value: Expression): readonly Expression[] | undefined {
    switch (value.kind) {
      case 'column':
        return this.#sources.get(value.column);
      case 'cast':
        return value.mode === 'coerce' ? [value.value] : undefined;
      case 'case':
        return [...value.branches.map(({ result }) => result), value.otherwise];
      case 'coalesce':
        return value.values;
      default:
        return undefined;
    }
  }

  #note(relation: Relation): void {
    const sources = this.#sources;
    if (relation.kind === 'extend') {
      for (const { column, expression } of relation.additions) sources.set(column.id, [expression]);
    } else if (relation.kind === 'values') {
      for (const [at, { id }] of relation.columns.entries()) {
        sources.set(
          id,
          relation.rows.map((row) => row[at]!),
        );
      }
    } else if (relation.kind === 'cte-scan') {
      for (const { column, source } of relation.columns) {
        sources.set(column.id, [{ kind: 'column', type: column.type, column: source }]);
      }
    } else if (relation.kind === 'set' && relation.operator === 'union') {
      for (const [at, { id, type }] of relation.columns.entries()) {
        const sides = [relation.leftColumns[at]!, relation.rightColumns[at]!];
        sources.set(
          id,
          sides.map((column) => ({ kind: 'column', type, column })),
        );
      }
    }
  }
}
