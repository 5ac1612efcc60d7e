/**
 * Gives each series of a window an id and a sortable key (maintenance/seal/loaded/series-keys.ts).
 * A series that is known costs one lookup of its bytes, and none becomes an object in the heap.
 *
 * Only a series that the table is known to accept gets an id. That depends on its names, which it
 * shares with many others, and on the size and the types of its values.
 */
import { isUtf8 } from 'node:buffer';
import { BytesCache } from '../base/bytes/bytes-cache.ts';
import { CacheBudget } from '../base/collections/cache-budget.ts';
import { OVERLAP_SERIES_MAX } from '../base/limits/query.ts';
import { LABEL_BYTES_MAX, SERIES_BYTES_MAX } from '../base/limits/write.ts';
import { fitToKey, SchemaBuilder, type TableEntry } from '../catalog/api.ts';
import type { ColumnReader } from '../codecs/columns/api.ts';
import {
  MULTI,
  Series,
  type SeriesForm,
  seriesIn,
  typeCode,
  type WriteSettings,
} from '../ingest/api.ts';
import {
  forEachEntry,
  NO_SERIES,
  placeOf,
  type SeriesKeys,
  sharedInts,
  sortKeyOf,
  valueAt,
} from '../maintenance/api.ts';
import { seriesBounds } from '../scan/api.ts';

/** What decides, besides the table, which series a window takes. */
export interface SeriesRules extends Pick<WriteSettings, 'rules' | 'isInsert'> {
  /** Whether the table appends the rows of this window, instead of applying the version rule. */
  readonly isAppended: boolean;
}

/** The measure name and dimension names of some series, as a table has them. */
interface KnownForm {
  readonly form: SeriesForm;
  /** The type code of the measure name. */
  readonly type: number;
  readonly dimensionIds: readonly number[];
  /** The entries of a key: the index of a dimension, or -1 for the measure name, and its place. */
  readonly entries: readonly { readonly dimension: number; readonly place: number }[];
}

const ASCII_MAX = 0x7f;
/** The memory of a series besides its key and its entry in the cache. */
const SERIES_BYTES = 24;

export class WindowSeries {
  /** The number of ids. */
  count = 0;
  /** The type code of each id's measure name. */
  readonly types: number[] = [];
  readonly #rules: SeriesRules;
  readonly #sortFirst: ReturnType<typeof sortKeyOf>;
  readonly #budget = new CacheBudget(Number.POSITIVE_INFINITY);
  readonly #ids = new BytesCache<number>(this.#budget, () => {});
  readonly #formsByNames = new BytesCache<KnownForm>(this.#budget, () => {});
  /** The first id of each form. */
  readonly #examples: number[] = [];
  readonly #formOf: KnownForm[] = [];
  #keys = new Uint8Array(new SharedArrayBuffer(4096));
  #offsets = sharedInts(256);
  /** The names of the series that is being added, and the offsets of its strings' lengths. */
  #names = new Uint8Array(256);
  readonly #strings: number[] = [];

  constructor(table: TableEntry, rules: SeriesRules) {
    this.#rules = rules;
    this.#sortFirst = sortKeyOf(table);
  }

  get bytes(): number {
    return this.#budget.usedBytes + this.#keys.length + this.count * SERIES_BYTES;
  }

  /** The result stays valid while further series are added. */
  keys(): SeriesKeys {
    return { count: this.count, bytes: this.#keys, offsets: this.#offsets };
  }

  /** Returns the id of each series in the batch's dictionary, or NO_SERIES. */
  idsOf(reader: ColumnReader, table: TableEntry): Int32Array {
    const { view, seriesOffsets } = reader;
    const ids = new Int32Array(seriesOffsets.length - 1);
    for (let index = 0; index < ids.length; index++) {
      const start = seriesOffsets[index]!;
      const end = seriesOffsets[index + 1]!;
      let id = this.#ids.lookUp(view, start, end);
      if (id === undefined) {
        id = this.#add(reader, index, table);
        if (id !== NO_SERIES) this.#ids.remember(id, view, start, end);
      }
      ids[index] = id;
    }
    return ids;
  }

  /** Whether all series would get the same keys in this later state of the table. */
  holdIn(table: TableEntry): boolean {
    if (JSON.stringify(sortKeyOf(table)) !== JSON.stringify(this.#sortFirst)) return false;
    return this.#examples.every((id) => {
      const [known, now] = [this.#formOf[id]!, this.#knownForm(this.seriesOf(id), table)];
      return now?.type === known.type && now.dimensionIds.join() === known.dimensionIds.join();
    });
  }

  seriesOf(id: number): Series {
    const { form } = this.#formOf[id]!;
    return Series.of(form.measureName, form.names, this.#valuesOf(id));
  }

  /** Returns values that all series have, by which objects are pruned, unless there are too many. */
  bounds(): ReturnType<typeof seriesBounds> {
    if (this.count > OVERLAP_SERIES_MAX) return undefined;
    return seriesBounds(
      this.#formOf.map(({ form: { measureName, names }, dimensionIds }, series) => {
        const dimensions = this.#valuesOf(series).map((value, at) => {
          return { id: dimensionIds[at]!, name: names[at]!, value };
        });
        return { measureName, dimensions };
      }),
    );
  }

  #valuesOf(id: number): readonly string[] {
    const { entries } = this.#formOf[id]!;
    const keys = this.keys();
    const values: string[] = [];
    let entry = 0;
    forEachEntry(keys, id, (_, offset) => {
      const { dimension } = entries[entry++]!;
      if (dimension >= 0) values[dimension] = valueAt(keys, offset);
    });
    return values;
  }

  #add(reader: ColumnReader, index: number, table: TableEntry): number {
    const namesEnd = this.#split(reader, index);
    if (namesEnd < 0) return NO_SERIES;
    const names = new DataView(this.#names.buffer);
    const cached = this.#formsByNames.lookUp(names, 0, namesEnd);
    const needsValues = cached === undefined || table.schema.kind.hasTypedDimensions;
    const known = needsValues ? this.#knownForm(seriesIn(reader, index), table) : cached;
    if (known === undefined || !this.#addKey(reader, cached ?? known)) return NO_SERIES;
    if (cached === undefined) {
      this.#formsByNames.remember(known, names, 0, namesEnd);
      this.#examples.push(this.count);
    }
    this.#formOf.push(cached ?? known);
    this.types.push(known.type);
    return this.count++;
  }

  /** Finds the strings of a series, and copies its names. Returns their size, or -1 if it is unfit. */
  #split({ bytes, view, seriesOffsets }: ColumnReader, index: number): number {
    const strings = this.#strings;
    const end = seriesOffsets[index + 1]!;
    let [at, namesEnd, size] = [seriesOffsets[index]! + 2, 0, 0];
    if (this.#names.length < end - at) this.#names = new Uint8Array(end - at);
    for (strings.length = 0; at + 2 <= end;) {
      const next = Math.min(end + 1, at + 2 + view.getUint16(at, true));
      const isName = strings.length === 0 || strings.length % 2 === 1;
      if (strings.push(at) > 1) size += next - at - 2;
      if (isName) while (at < next) this.#names[namesEnd++] = bytes[at++]!;
      at = next;
    }
    const sizeMax = this.#rules.rules === 'timestream' ? SERIES_BYTES_MAX : LABEL_BYTES_MAX;
    return at === end && strings.length % 2 === 1 && size <= sizeMax ? namesEnd : -1;
  }

  /** Returns false if a value is not UTF-8. */
  #addKey({ bytes, view }: ColumnReader, { entries }: KnownForm): boolean {
    let end = this.#offsets[this.count]!;
    for (const { dimension, place } of entries) {
      const start = this.#strings[2 * dimension + 2]! + 2;
      const length = view.getUint16(start - 2, true);
      const keys = this.#reserve(end + length + 3);
      keys[end++] = place >>> 8;
      keys[end++] = place;
      let bits = 0;
      for (let at = start; at < start + length; at++) {
        bits |= bytes[at]!;
        keys[end++] = bytes[at]! + 1;
      }
      keys[end++] = 0;
      if (bits > ASCII_MAX && !isUtf8(bytes.subarray(start, start + length))) return false;
    }
    if (this.count + 2 > this.#offsets.length) {
      const earlier = this.#offsets;
      this.#offsets = sharedInts(2 * earlier.length);
      this.#offsets.set(earlier);
    }
    this.#offsets[this.count + 1] = end;
    return true;
  }

  #reserve(bytes: number): Uint8Array {
    if (bytes > this.#keys.length) {
      const earlier = this.#keys;
      this.#keys = new Uint8Array(new SharedArrayBuffer(2 * bytes));
      this.#keys.set(earlier);
    }
    return this.#keys;
  }

  /** Returns undefined unless the table stores the series as it is, and needs no new name for it. */
  #knownForm(series: Series, { schema, partitionKey }: TableEntry): KnownForm | undefined {
    const { form } = series;
    const { measureName, names: dimensions } = form;
    const measureType = schema.measures.get(measureName)?.type;
    if (measureType === undefined || form.error !== undefined || form.hasSlot) return undefined;
    const { isAppended, isInsert } = this.#rules;
    const hasDimensions = dimensions.length > 0;
    if (isAppended ? !schema.kind.appendsRow({ hasDimensions }) : !hasDimensions) return undefined;
    const type = typeCode(measureType.toUpperCase());
    if (fitToKey(series, schema, { isMulti: type === MULTI, mayRename: !isInsert }))
      return undefined;
    const builder = new SchemaBuilder(schema);
    if (builder.take({ measureName, measureType, dimensions, attributes: [] }) || builder.additions)
      return undefined;
    const dimensionIds = dimensions.map((name) => schema.dimensionId(name)!);
    const needsKey = partitionKey.kind === 'dimension' && partitionKey.enforcement === 'REQUIRED';
    if (needsKey && !dimensionIds.includes(schema.dimensionId(partitionKey.name)!))
      return undefined;
    const entries = dimensionIds.map((dimensionId, dimension) => {
      return { dimension, place: placeOf({ kind: 'dimension', dimensionId }, this.#sortFirst) };
    });
    entries.push({ dimension: -1, place: placeOf({ kind: 'measure-name' }, this.#sortFirst) });
    return { form, type, dimensionIds, entries: entries.sort((a, b) => a.place - b.place) };
  }
}
