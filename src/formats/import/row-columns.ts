/**
 * A column set shared by several records, so that they can be sent as CSV rows:
 *
 *   time, measure name, dimensions …, values …
 *
 * Columns are added as records need them. Records of one type (and, for line protocol, one measure
 * name) share a set unless an attribute's type conflicts or the attribute limit is reached.
 */
import { MEASURES_PER_RECORD_MAX } from '../../base/limits/write.ts';
import type { BuiltRecord } from '../record-builder.ts';
import { csvField } from '../row-text.ts';

type Dimensions = BuiltRecord['Dimensions'];
type Value = NonNullable<BuiltRecord['MeasureValues']>[number];

const SERIES_KEPT_MAX = 100_000;
const NO_DIMENSION = 'none';

export class RowColumns {
  readonly #type: BuiltRecord['MeasureValueType'];
  readonly #dimensions: string[] = [];
  /** The attributes of multi-measure records with their types, and their indexes by name. */
  readonly #values: Pick<Value, 'Name' | 'Type'>[] = [];
  readonly #indexes = new Map<string, number>();
  /** Cached CSV text of the dimensions, keyed by the array that a series' records share. */
  readonly #series = new Map<Dimensions, string>();
  #model: string | undefined;

  constructor(type: BuiltRecord['MeasureValueType']) {
    this.#type = type;
  }

  /**
   * Adds the columns that the record needs. Returns undefined if the record does not fit this set.
   */
  learn({ Dimensions, MeasureValues = [] }: BuiltRecord): 'known' | 'more' | undefined {
    let found: 'known' | 'more' = 'known';
    for (const [at, { Name, Type }] of MeasureValues.entries()) {
      const same = this.#values[at];
      if (same?.Name === Name && same.Type === Type) continue;
      const index = this.#indexes.get(Name);
      if (index !== undefined && this.#values[index]?.Type !== Type) return undefined;
      if (index !== undefined) continue;
      if (this.#values.length === MEASURES_PER_RECORD_MAX) return undefined;
      this.#indexes.set(Name, this.#values.push({ Name, Type }) - 1);
      found = 'more';
    }
    if (!this.#series.has(Dimensions)) {
      const news = Dimensions.filter(({ Name }) => !this.#dimensions.includes(Name));
      this.#dimensions.push(...news.map(({ Name }) => Name));
      if (news.length > 0) found = 'more';
    }
    if (found === 'more') {
      this.#series.clear();
      this.#model = undefined;
    }
    return found;
  }

  /** The column description for LoadRows, as JSON object members. */
  get model(): string {
    this.#model ??= JSON.stringify(this.#describe()).slice(1, -1);
    return this.#model;
  }

  rowOf({ Time, MeasureName, MeasureValue, MeasureValues, Dimensions }: BuiltRecord): string {
    const values =
      MeasureValues === undefined ? csvField(MeasureValue ?? '') : this.#cellsOf(MeasureValues);
    return `${Time},${csvField(MeasureName)},${this.#seriesOf(Dimensions)},${values}\n`;
  }

  #describe() {
    // Use a placeholder column, so that records without dimensions are rejected individually.
    const names = this.#dimensions.length === 0 ? [NO_DIMENSION] : this.#dimensions;
    const dimensions = names.map((name, at) => ({
      SourceColumn: `d${at}`,
      DestinationColumn: name,
    }));
    const attributes = this.#values.map(({ Name, Type }, at) => ({
      SourceColumn: `v${at}`,
      TargetMultiMeasureAttributeName: Name,
      MeasureValueType: Type,
    }));
    const isMulti = this.#type === 'MULTI';
    const values = isMulti ? attributes.map(({ SourceColumn }) => SourceColumn) : ['v'];
    return {
      Columns: ['time', 'name', ...dimensions.map(({ SourceColumn }) => SourceColumn), ...values],
      HasEmptyTexts: true,
      DataModel: {
        TimeColumn: 'time',
        TimeUnit: 'NANOSECONDS',
        MeasureNameColumn: 'name',
        DimensionMappings: dimensions,
        ...(isMulti
          ? { MultiMeasureMappings: { MultiMeasureAttributeMappings: attributes } }
          : { MixedMeasureMappings: [{ SourceColumn: 'v', MeasureValueType: this.#type }] }),
      },
    };
  }

  #seriesOf(dimensions: Dimensions): string {
    let text = this.#series.get(dimensions);
    if (text === undefined) {
      const own = new Map(dimensions.map(({ Name, Value }) => [Name, Value]));
      const cells = this.#dimensions.map((name) => {
        const value = own.get(name);
        return value === '' ? '""' : csvField(value ?? '');
      });
      text = cells.join(',');
      if (this.#series.size >= SERIES_KEPT_MAX) this.#series.clear();
      this.#series.set(dimensions, text);
    }
    return text;
  }

  #cellsOf(values: readonly Value[]): string {
    if (values.length === this.#values.length) {
      let text = '';
      let at = 0;
      for (; at < values.length && values[at]!.Name === this.#values[at]!.Name; at++) {
        const { Value, Type } = values[at]!;
        text += (at === 0 ? '' : ',') + (Type === 'VARCHAR' ? csvField(Value) : Value);
      }
      if (at === values.length) return text;
    }
    const cells = new Array<string>(this.#values.length).fill('');
    for (const { Name, Value } of values) cells[this.#indexes.get(Name)!] = csvField(Value);
    return cells.join(',');
  }
}
