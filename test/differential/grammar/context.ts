/** Defines what all rules of the grammar share: types, columns, constants and dialects. */
import type { Choices } from '../choices.ts';
import { BIG_INTEGERS, type Dataset, HUGE_DOUBLES, MINUTE_MS, STRINGS } from '../dataset.ts';

/**
 * The grammar's types refine those of SQL by what may be done with a value without making the
 * result depend on the order of the rows.
 *
 *     int, double   small numbers whose sums are exact
 *     real          any moderate double, NaN and infinities included; its sums are approximate
 *     huge, big     extreme doubles and bigints, which are only compared and counted
 *     approximate   the result of inexact arithmetic over many rows, which is only returned
 *     opaque        an array or a time series, which is only returned
 */
export type Type =
  | 'int'
  | 'double'
  | 'real'
  | 'huge'
  | 'big'
  | 'string'
  | 'boolean'
  | 'time'
  | 'approximate'
  | 'opaque';

export const SCALAR_TYPES = [
  'double',
  'int',
  'string',
  'time',
  'boolean',
  'real',
  'huge',
  'big',
] as const;

export type ScalarType = (typeof SCALAR_TYPES)[number];

export function isScalar(type: Type): type is ScalarType {
  return type !== 'approximate' && type !== 'opaque';
}

export interface Term {
  readonly sql: string;
  readonly type: Type;
}

/** The columns that expressions can refer to. */
export interface Scope {
  readonly columns: readonly Term[];
  /** A timestamp that is never NULL and that no two rows share. */
  readonly uniqueTime?: string | undefined;
  /** The columns that are dimensions or the measure name. */
  readonly series: readonly string[];
}

export interface RenderOptions {
  readonly dataset: Dataset;
  readonly table: string;
  /** Another variant of a statement differs only in its constants. */
  readonly variant: number;
  /** Whether to use only what Trino defines in the same way. */
  readonly isPortable: boolean;
  /** Renders the statement for Trino, in which now() is this time. */
  readonly trinoNowMs?: number;
}

const DIMENSION_VALUES = ['a', 'eu', 'cpu', 'b', 'load', 'c', 'us', 'gone', 'nowhere'];

export class Context {
  readonly choices: Choices;
  readonly options: RenderOptions;
  /** Whether the statement calls now() or ago(). */
  readsClock = false;
  /**
   * Whether the statement mostly keeps to what kernels implement. One construct that they lack
   * sends a whole statement to SQL, so the full grammar alone would seldom combine fast paths.
   */
  readonly isPlain: boolean;
  #names = 0;

  constructor(choices: Choices, options: RenderOptions) {
    this.choices = choices;
    this.options = options;
    this.isPlain = choices.chance(50);
  }

  get isTrino(): boolean {
    return this.options.trinoNowMs !== undefined;
  }

  /** Returns the weight of an alternative that Trino lacks, or defines in another way. */
  ownWeight(weight: number): number {
    return this.options.isPortable ? 0 : weight;
  }

  /** Returns the weight of an alternative that kernels lack. */
  sqlWeight(weight: number): number {
    return this.isPlain ? 0 : weight;
  }

  newName(prefix: string): string {
    return `${prefix}${++this.#names}`;
  }

  /** Picks a constant that differs from one variant of the statement to the next. */
  varying<T>(values: readonly T[]): T {
    return values[(this.choices.below(values.length) + this.options.variant) % values.length] as T;
  }

  constant(type: ScalarType): string {
    return this.choices.rule('constant', () => {
      switch (type) {
        case 'int':
          return this.varying(['0', '3', '1', '10', '7', '2', '100', '-0', '-2', '-5']);
        case 'double':
        case 'real':
          // Trino reads a number with a point as a decimal, unless it has an exponent.
          return this.varying(['0e0', '2.5e0', '50e0', '-1.25e0', '89.75e0', '1e0', '-10e0']);
        case 'huge':
          return this.varying(HUGE_DOUBLES).replace(/^[^e]*$/, '$&e0');
        case 'big':
          return `BIGINT '${this.varying(BIG_INTEGERS)}'`;
        case 'string':
          return quoted(this.varying(this.choices.chance(40) ? STRINGS : DIMENSION_VALUES));
        case 'boolean':
          return this.choices.pick(['true', 'false']);
        case 'time':
          return this.#time();
      }
    });
  }

  dimensionValue(column: string): string {
    const own = column.endsWith('host') ? ['a', 'b', 'c', 'gone'] : ['eu', 'us', 'nowhere'];
    return quoted(
      this.varying(column.endsWith('measure_name') ? ['cpu', 'load', 'cpu', 'none'] : own),
    );
  }

  interval(ms: number): string {
    if (this.isTrino) return `INTERVAL '${ms / 1000}' SECOND`;
    return ms % MINUTE_MS === 0 ? `${ms / MINUTE_MS}m` : `${ms}ms`;
  }

  bin(time: string, ms: number): string {
    if (!this.isTrino) return `bin(${time}, ${this.interval(ms)})`;
    const epoch = timestamp(0);
    return `date_add('second', date_diff('second', ${epoch}, ${time}) / ${ms / 1000} * ${ms / 1000}, ${epoch})`;
  }

  /** Returns a bin with a time zone, an origin or a width in months, which Trino lacks. */
  shiftedBin(time: string, ms: number): string {
    const { choices } = this;
    const width = choices.chance(15) ? "INTERVAL '1' MONTH" : this.interval(ms);
    const zone = () => quoted(this.varying(['Asia/Kathmandu', 'Europe/Berlin', '-00:07', 'UTC']));
    const origin = () =>
      timestamp(this.options.dataset.endMs + this.varying([20, 0, 60, 0.01]) * MINUTE_MS);
    const further = choices.pick([[zone], [origin], [zone, origin]]).map((part) => part());
    return `bin(${time}, ${width}, ${further.join(', ')})`;
  }

  /** Returns a time at or near the edge of a span, inside one, or outside of all rows. */
  #time(): string {
    const { startMs, spanMs } = this.options.dataset;
    const spans = this.varying([1, 2, 0.5, 1.2, 2.96, 0, 3, 2.5, -1, 4]);
    const ms = startMs + Math.round(spans * spanMs) + this.choices.pick([0, 0, 0, 1, -1, 3]);
    const form = this.choices.pick([
      'literal',
      'milliseconds',
      'string',
      'ago',
      'ago',
      'now',
    ] as const);
    const { trinoNowMs } = this.options;
    if (form === 'ago' || form === 'now') {
      this.readsClock = true;
      const back = Math.round(this.choices.pick([1, 0.5, 2, 1.5, 3]) * spanMs);
      if (trinoNowMs !== undefined) return timestamp(trinoNowMs - back);
      return form === 'ago' ? `ago(${this.interval(back)})` : `(now() - ${this.interval(back)})`;
    }
    if (this.isTrino || form === 'literal') return timestamp(ms);
    return form === 'string' ? `CAST('${timeText(ms)}' AS timestamp)` : `from_milliseconds(${ms})`;
  }
}

export function quoted(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}

function timeText(ms: number): string {
  return new Date(ms).toISOString().replace('T', ' ').replace('Z', '000000');
}

export function timestamp(ms: number): string {
  return `TIMESTAMP '${timeText(ms)}'`;
}
