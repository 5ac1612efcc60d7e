/**
 * The overloads of bin(). Only the one with a fixed width and no further argument is integer
 * arithmetic on the time; base/time/bins.ts computes the others.
 */
import { assertDefined } from '../../../base/assert.ts';
import type { Expression } from '../typed.ts';
import type { SqlType } from '../types.ts';
import { scalars, sql } from './define.ts';
import type { FunctionOverload } from './overload.ts';
import { floorTo, writtenNumber } from './sql-text.ts';

/** The overload whose bins are the multiples of its second argument. */
export const EPOCH_BIN = 'bin(timestamp, interval day to second) -> timestamp';

/** The arguments of a call of bin() that follow the time. */
export interface GridArguments<T> {
  readonly nanos: T | undefined;
  readonly months: T | undefined;
  readonly zone: T | undefined;
  readonly origin: T | undefined;
}

/** Tells these arguments apart by their types, which all differ. */
function gridArguments<T>(args: readonly T[], types: readonly SqlType[]): GridArguments<T> {
  const of = (kind: SqlType['kind']) => args[types.findIndex((type) => type.kind === kind)];
  return {
    nanos: of('interval-day-second'),
    months: of('interval-year-month'),
    zone: of('varchar'),
    origin: of('timestamp'),
  };
}

/** `args` are all arguments of a call of bin(). */
export function gridOfCall(args: readonly Expression[]): GridArguments<Expression> {
  const grid = args.slice(1);
  return gridArguments(
    grid,
    grid.map(({ type }) => type),
  );
}

/** Lowers to a function that takes `leading` arguments as they are, and then a complete grid. */
function withGrid(name: string, leading: number) {
  return sql((args, types) => {
    const grid = gridArguments(args.slice(leading), types.arguments.slice(leading));
    const { nanos = '0', months = '0', zone = "'UTC'", origin = '0' } = grid;
    return `${name}(${[...args.slice(0, leading), nanos, months, zone, origin].join(', ')})`;
  });
}

const NOT_POSITIVE = 'bin interval must be positive';
const NO_ZONE = "'x' is not a valid time zone";
const lower = withGrid('fn_bin_start', 1);

function withEitherWidth(further: string): readonly string[] {
  return ['day to second', 'year to month'].map(
    (width) => `(timestamp, interval ${width}, ${further}) -> timestamp`,
  );
}

export const binFunctions: readonly FunctionOverload[] = [
  ...scalars({
    [EPOCH_BIN]: {
      doc: 'The start of the bin that the time falls into; bins are counted from the Unix epoch.',
      example: "bin('2022-06-17 10:15:20', 5m) → 2022-06-17 10:15:00.000000000",
      errors: [NOT_POSITIVE],
      lower: sql(([time = '', interval = '']) => {
        const size = writtenNumber(interval);
        if (size !== undefined && /^[1-9]\d*$/.test(size)) return floorTo(time, size);
        return `fn_bin(${time}, ${interval})`;
      }),
    },
    'bin(timestamp, interval year to month) -> timestamp': {
      doc: 'The start of a bin of calendar months, which are counted from January 1970.',
      example: "bin('2022-06-17 10:15:20', INTERVAL '3' MONTH) → 2022-04-01 00:00:00.000000000",
      errors: [NOT_POSITIVE],
      lower,
    },
  }),
  ...[
    {
      signatures: withEitherWidth('timestamp'),
      doc: 'The start of the bin, where bins are counted in both directions from an origin.',
      example:
        "bin('2022-06-17 10:15:20', 7d, TIMESTAMP '2024-01-01 00:00:00') → 2022-06-13 00:00:00.000000000",
      errors: [NOT_POSITIVE],
    },
    {
      signatures: withEitherWidth('varchar'),
      doc: 'The start, in UTC, of a bin that follows the clocks of a time zone.',
      example: "bin('2022-06-17 10:15:20', 1d, 'Europe/Berlin') → 2022-06-16 22:00:00.000000000",
      errors: [NOT_POSITIVE, NO_ZONE],
    },
    {
      signatures: withEitherWidth('varchar, timestamp'),
      doc: 'The start, in UTC, of a bin in a time zone. The origin is a local time in that zone.',
      example:
        "bin('2022-06-17 10:15:20', 1d, 'Europe/Berlin', TIMESTAMP '2000-01-01 06:00:00') → 2022-06-17 04:00:00.000000000",
      errors: [NOT_POSITIVE, NO_ZONE],
    },
  ].flatMap((definition) => scalars({ bin: { ...definition, lower } })),
];

/**
 * The function with which FILL lists its bins; statements cannot call it. It takes the first and
 * last time, the number of series, and the arguments of bin() that follow the time.
 */
export const FILL_BINS: FunctionOverload = assertDefined(
  scalars({
    'fill_bins<T>(timestamp, timestamp, bigint, T...) -> array(timestamp)': {
      doc: 'The starts of all bins in a time range.',
      lower: withGrid('fn_fill_bins', 3),
    },
  })[0],
  'an overload',
);
