/**
 * Compiles the conditions of WHERE and CASE (RowFilter) into a tree of tests that run without SQL,
 * for row-selection.ts and row-values.ts. A test works on a vector of up to 1,024 rows, and removes
 * the rows that fail from its selection, the list of rows that are left (row-test.ts). A slice is a
 * vector whose rows all belong to one series.
 *
 * A predicate is true, false or NULL for a row. A negated test keeps the rows for which it is
 * false, so NOT is pushed down to the leaves, swapping AND and OR on the way (De Morgan's laws).
 */

import { assert, assertDefined, assertNever } from '../../../base/assert.ts';
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import type { KernelComparison, Operand, RowFilter, SeriesFilter } from '../../../operators/api.ts';
import { ScanOrdinals } from '../texts/text-ordinals.ts';
import { Constant } from './calculations.ts';
import type { ColumnView } from './column-view.ts';
import { Comparison } from './comparison.ts';
import { BLOCK_ROWS, IN_PLACE, type Passing, SliceRows, type VectorRows } from './open-tile.ts';
import { keepMarked, keepValid, mark, type RowTest } from './row-test.ts';
import { selectLoops } from './select-loops.ts';
import { SemiJoin } from './semi-join.ts';
import { type SeriesTest, seriesTest } from './series-filter.ts';
import { MATCH, NO_MATCH, TextTest } from './text-test.ts';
import { TimeTest } from './time-ranges.ts';

/**
 * Creates the view through which a test reads a column or expression. It is passed in because
 * row-values.ts, which implements it, imports this file.
 */
export type ViewOf = (operand: Operand, as?: 'stored' | 'double') => ColumnView;

/** Returns a test that keeps the rows for which the filter is true, or false if `isNegated`. */
export function rowTest(
  filter: RowFilter,
  viewOf: ViewOf,
  ordinals = new ScanOrdinals(),
  isNegated = false,
): RowTest {
  switch (filter.kind) {
    case 'compare': {
      const { column, operator, value } = filter;
      const isDouble = typeof value === 'number';
      const view = viewOf(column, isDouble ? 'double' : 'stored');
      const range = { view, operator: isNegated ? OPPOSITES[operator] : operator, value };
      assert(isDouble || BigInt.asIntN(64, value) === value, 'an integer of 64 bits');
      return new Comparison([view, new Constant(value)], { operator, isNegated, isDouble, range });
    }
    case 'compare-two': {
      const { columns, operator } = filter;
      const [left, right] = columns.map((column) => viewOf(column));
      const isDouble = columns[0].type === 'double';
      return new Comparison([left!, right!], { operator, isNegated, isDouble });
    }
    case 'text': {
      const { column, condition, functions } = filter;
      const test = new TextTest(condition, functions && ordinals.of(column, functions));
      return new OfText(viewOf(column), test, !isNegated);
    }
    case 'same-text':
      return new SameText(viewOf(filter.column), viewOf(filter.x), !isNegated);
    case 'in-scan': {
      const set = assertDefined(ordinals.sets?.get(filter.scan), 'the result of a sub-query');
      return new SemiJoin(viewOf(filter.column), ordinals.of(filter.column), set);
    }
    case 'flag':
      return new OfFlag(viewOf(filter.column), !isNegated);
    case 'is-null':
      return new NullTest(viewOf(filter.column), !isNegated);
    case 'time':
      return new TimeTest(filter.range, !isNegated);
    case 'series':
      return new OfSeriesTest(filter.filter, !isNegated, () =>
        rowTest(filter.filter, viewOf, ordinals, isNegated),
      );
    case 'and':
    case 'or': {
      const tests = filter.operands.map((each) => rowTest(each, viewOf, ordinals, isNegated));
      return (filter.kind === 'and') === isNegated ? new AnyTest(tests) : new AllTest(tests);
    }
    case 'not':
      return rowTest(filter.operand, viewOf, ordinals, !isNegated);
    default:
      return assertNever(filter, 'row filter');
  }
}

/**
 * The base of tests on one column. Rows in which the column is NULL do not pass. The loops are
 * methods and not closures, which Node.js would compile again for each statement.
 */
abstract class ColumnTest implements RowTest {
  protected readonly view: ColumnView;

  constructor(view: ColumnView) {
    this.view = view;
  }

  passing(_rows: VectorRows): Passing {
    return 'some';
  }

  narrow(rows: VectorRows, out: Int32Array): void {
    const { view } = this;
    view.bind(rows);
    if (view.isAbsent) rows.select(out, 0, 0);
    else if (view.valid !== undefined) keepValid(rows, view.valid, 1, out);
    if (rows.from < rows.until) this.pass(view, rows, out);
  }

  /** Narrows rows that all have a value. */
  protected abstract pass(view: ColumnView, rows: VectorRows, out: Int32Array): void;
}

/**
 * Tests a string column. Rows store codes of a dictionary, and TextTest caches the result for each
 * code, so most rows cost one lookup.
 */
class OfText extends ColumnTest {
  readonly #test: TextTest;
  /** The result of TextTest with which a row passes. */
  readonly #passing: number;

  constructor(view: ColumnView, test: TextTest, expected: boolean) {
    super(view);
    this.#test = test;
    this.#passing = expected ? MATCH : NO_MATCH;
  }

  /**
   * If all strings of a row group's vector have the same code, as is common for dimensions, one
   * test decides the whole vector.
   */
  override passing({ source, slice }: VectorRows): Passing {
    const { column } = this.view;
    if (source.reader !== undefined || column.kind === 'computed') return 'some';
    const { bounds, nulls } = source.zoneOf(column, slice);
    if (nulls === 'all') return 'none';
    if (bounds[0] !== bounds[1]) return 'some';
    const tested = this.#test.bind(source, source.chunkOf(column)!.dictionary);
    if (this.#test.resultOf(tested, bounds[0]! | 0) !== this.#passing) return 'none';
    return nulls === 'none' ? 'all' : 'some';
  }

  protected pass(view: ColumnView, rows: VectorRows, out: Int32Array): void {
    const { ints, base, stored } = view;
    const { source, order, from, until } = rows;
    const tested = this.#test.bind(source, stored.dictionary);
    const [passing, isInPlace] = [this.#passing, order === IN_PLACE];
    const only = this.#test.onlyCodeOf(tested, passing);
    if (only !== undefined) {
      keepCode(view, only, rows, out);
      return;
    }
    const loops = tested.results.length < stored.dictionary.size ? undefined : selectLoops(rows);
    if (loops?.selectCodes(rows, view, { results: tested.results, expected: passing }, out)) return;
    let count = 0;
    // The outer loop tests one code. The inner one continues up to the next untested code, and
    // makes no calls, so that V8 loads its arrays only once.
    for (let at = from; at < until;) {
      this.#test.resultOf(tested, ints[base + order[at]!]!);
      const { results } = tested;
      for (; at < until; at++) {
        const row = isInPlace ? at : order[at]!;
        const code = ints[(base + row) | 0]!;
        const result = code < results.length ? results[code]! : 0;
        if (result === 0) break;
        out[count] = row;
        count = (count + +(result === passing)) | 0;
      }
    }
    if (count < until - from || !isInPlace) rows.select(out, 0, count);
  }
}

/**
 * Keeps the rows with one particular code. A rare string, such as a request id, is missing from
 * most vectors, which includes() finds out faster than the loop.
 */
function keepCode(
  { ints, base }: ColumnView,
  code: number,
  rows: VectorRows,
  out: Int32Array,
): void {
  const { order, from, until, firstRow, endRow } = rows;
  let count = 0;
  if (ints.subarray(base + firstRow, base + endRow).includes(code)) {
    for (let at = from; at < until; at++) {
      out[count] = order[at]!;
      count += Number(ints[base + order[at]!] === code);
    }
  }
  rows.select(out, 0, count);
}

/** Keeps the rows in which two strings are equal, or those in which they differ. */
class SameText extends ColumnTest {
  readonly #other: ColumnView;
  readonly #expected: boolean;

  constructor(view: ColumnView, other: ColumnView, expected: boolean) {
    super(view);
    this.#other = other;
    this.#expected = expected;
  }

  protected pass({ ints, base, stored }: ColumnView, rows: VectorRows, out: Int32Array): void {
    const other = this.#other;
    other.bind(rows);
    const { order, from, until } = rows;
    const [own, others] = [stored.dictionary, other.stored.dictionary];
    let count = 0;
    // Equal strings may have different codes. Neighbouring rows mostly have the same pair of them.
    for (let at = from, a = -1, b = -1, isSame = false; at < until && !other.isAbsent; at++) {
      if (other.valid !== undefined && other.valid[at] === 0) continue;
      const row = order[at]!;
      if (ints[base + row] !== a || other.ints[other.base + row] !== b) {
        a = ints[base + row]!;
        b = other.ints[other.base + row]!;
        isSame = (a === b && own === others) || own.text(a) === others.text(b);
      }
      if (isSame === this.#expected) out[count++] = row;
    }
    rows.select(out, 0, count);
  }
}

/** Keeps the rows in which a boolean column has the expected value. */
class OfFlag extends ColumnTest {
  readonly #expected: 0 | 1;

  constructor(view: ColumnView, expected: boolean) {
    super(view);
    this.#expected = expected ? 1 : 0;
  }

  protected pass(view: ColumnView, rows: VectorRows, out: Int32Array): void {
    keepMarked(rows, view, this.#expected, out);
  }
}

/** Keeps the rows in which a column is NULL, or those in which it is not. */
class NullTest implements RowTest {
  readonly #view: ColumnView;
  readonly #isNull: boolean;

  constructor(view: ColumnView, isNull: boolean) {
    this.#view = view;
    this.#isNull = isNull;
  }

  passing({ source: { reader }, slice }: VectorRows): Passing {
    const { column } = this.#view;
    if (column.kind !== 'measure' || reader === undefined) return 'some';
    const slot = reader.layoutOf(slice).slotOf(column.columnId);
    if (slot < 0) return this.#isNull ? 'all' : 'none';
    if (reader.mayHaveNulls(slice, slot)) return 'some';
    return this.#isNull ? 'none' : 'all';
  }

  narrow(rows: VectorRows, out: Int32Array): void {
    this.#view.bind(rows);
    const { isAbsent, valid } = this.#view;
    if (!isAbsent && valid !== undefined) keepValid(rows, valid, this.#isNull ? 0 : 1, out);
    else if (isAbsent !== this.#isNull) rows.select(out, 0, 0);
  }
}

/** Tests dimensions and the measure name: once for a slice, and row by row in other vectors. */
class OfSeriesTest implements RowTest {
  readonly #seriesTest: SeriesTest;
  readonly #expected: boolean;
  readonly #newRowTest: () => RowTest;
  #rowTest: RowTest | undefined;

  constructor(filter: SeriesFilter, expected: boolean, newRowTest: () => RowTest) {
    this.#seriesTest = seriesTest([filter]);
    this.#expected = expected;
    this.#newRowTest = newRowTest;
  }

  passing(rows: VectorRows): Passing {
    if (rows instanceof SliceRows)
      return this.#seriesTest(rows.tile, rows.series) === this.#expected ? 'all' : 'none';
    this.#rowTest ??= this.#newRowTest();
    return this.#rowTest.passing(rows);
  }

  narrow(rows: VectorRows, out: Int32Array): void {
    this.#rowTest!.narrow(rows, out);
  }
}

/**
 * The base of AND and OR. One operand can decide a whole vector without reading its rows: with
 * `none` for AND, and with `all` for OR. That result is `deciding`.
 */
abstract class Tests {
  readonly #tests: readonly RowTest[];
  readonly #deciding: Passing;
  /** Its first `undecidedCount` elements are the tests that have to read the current vector. */
  protected readonly undecided: RowTest[] = [];
  protected undecidedCount = 0;

  constructor(tests: readonly RowTest[], deciding: 'all' | 'none') {
    this.#tests = tests;
    this.#deciding = deciding;
  }

  passing(rows: VectorRows): Passing {
    this.undecidedCount = 0;
    for (const test of this.#tests) {
      const passing = test.passing(rows);
      if (passing === this.#deciding) return passing;
      if (passing === 'some') this.undecided[this.undecidedCount++] = test;
    }
    if (this.undecidedCount > 0) return 'some';
    return this.#deciding === 'all' ? 'none' : 'all';
  }
}

/** Keeps the rows that pass all of its tests. */
export class AllTest extends Tests implements RowTest {
  constructor(tests: readonly RowTest[]) {
    super(tests, 'none');
  }

  mayPass(block: number): boolean {
    for (let at = 0; at < this.undecidedCount; at++) {
      if (this.undecided[at]!.mayPass?.(block) === false) return false;
    }
    return true;
  }

  narrow(rows: VectorRows, out: Int32Array): void {
    if (rows.order === IN_PLACE) this.#skipBlocks(rows, out);
    for (let at = 0; at < this.undecidedCount && rows.from < rows.until; at++) {
      this.undecided[at]!.narrow(rows, out);
    }
  }

  /**
   * Removes the blocks of BLOCK_ROWS rows that any test rules out by their minimum and maximum, so
   * that no test reads them.
   */
  #skipBlocks(rows: VectorRows, out: Int32Array): void {
    const { from, until } = rows;
    let blocks = 0;
    let passing = 0;
    for (let block = Math.floor(from / BLOCK_ROWS); block * BLOCK_ROWS < until; block++) {
      blocks |= 1 << block;
      if (this.mayPass(block)) passing |= 1 << block;
    }
    if (passing === blocks) return;
    let count = 0;
    for (let block = 0; passing >> block !== 0; block++) {
      const end = (passing >> block) & 1 ? Math.min(until, (block + 1) * BLOCK_ROWS) : 0;
      for (let row = Math.max(from, block * BLOCK_ROWS); row < end; row++) out[count++] = row;
    }
    rows.select(out, 0, count);
  }
}

/**
 * Keeps the rows that pass at least one of its tests. Each test reads only the rows that have
 * failed the earlier ones.
 */
class AnyTest extends Tests implements RowTest {
  readonly #passed = { bytes: new Uint8Array(CHUNK_ROWS_MAX), base: 0 };
  readonly #tested = new Int32Array(CHUNK_ROWS_MAX);

  constructor(tests: readonly RowTest[]) {
    super(tests, 'all');
  }

  narrow(rows: VectorRows, out: Int32Array): void {
    const { order, from, until } = rows;
    this.#passed.bytes.fill(0);
    for (let at = 0; at < this.undecidedCount; at++) {
      if (at > 0) keepMarked(rows, this.#passed, 0, this.#tested);
      this.undecided[at]!.narrow(rows, this.#tested);
      if (rows.until - rows.from === until - from) {
        rows.select(order, from, until);
        return;
      }
      mark(rows, this.#passed.bytes);
      rows.select(order, from, until);
    }
    keepMarked(rows, this.#passed, 1, out);
  }
}

const OPPOSITES: Readonly<Record<KernelComparison, KernelComparison>> = {
  '=': '<>',
  '<>': '=',
  '<': '>=',
  '>=': '<',
  '>': '<=',
  '<=': '>',
};
