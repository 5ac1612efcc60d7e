/**
 * A series as writes name it. Decoders cache one object for each series by the bytes that spell it,
 * and ingest notes in that object where its rows go. A known series thus costs one lookup.
 *
 *     SeriesForm   measure name and dimension names   shared; validated once, and once for a table
 *     Series       dimension values, packed           its coordinate, and its id in a generation
 */
import type { GenerationId } from '../../base/brand.ts';
import { hash32 } from '../../base/bytes/hash.ts';
import type { CacheAccount } from '../../base/collections/cache-budget.ts';
import { SLOT_DIMENSION } from '../../base/rows/names.ts';
import { dimensionNameError, measureNameError, type Rules, utf8Length } from '../../catalog/api.ts';
import { seriesCaches } from '../../host/memory/series-cache-limits.ts';
import type { SeriesHasher } from '../../memory/api.ts';
import { hashInAnyOrder, packStrings, unpackStrings } from './packed-strings.ts';

/** Heap memory apart from text: of a series, of a form or what a table knows of it, and of a name. */
const SERIES_BYTES = 128;
const FORM_BYTES = 350;
const NAME_BYTES = 70;

export const NO_GENERATION = 0 as GenerationId;

const FORMS = new Map<string, SeriesForm>();
const FORMS_ACCOUNT = seriesCaches.open(() => FORMS.clear());

export class SeriesForm {
  /** The measure name and then the dimension names, packed. */
  readonly key: string;
  readonly measureName: string;
  readonly measureHash: number;
  readonly names: readonly string[];
  /** The size of the dimension names in UTF-8. */
  readonly nameBytes: number;
  /** Why no record can have these names, if there is a reason. */
  readonly error: string | undefined;
  /** The same for a record of the Timestream API. */
  readonly apiError: string | undefined;
  readonly hasSlot: boolean;

  static of(key: string): SeriesForm {
    let form = FORMS.get(key);
    if (form === undefined) {
      form = new SeriesForm(key);
      FORMS.set(key, form);
      form.charge();
    }
    return form;
  }

  private constructor(key: string) {
    const [measureName = '', ...names] = unpackStrings(key);
    this.key = key;
    this.measureName = measureName;
    this.measureHash = hash32(measureName) | 0;
    this.names = names;
    this.nameBytes = key.length - utf8Length(measureName) - names.length - 1;
    this.hasSlot = names.includes(SLOT_DIMENSION);
    this.apiError = dimensionsError(names) ?? measureNameError(measureName);
    this.error =
      this.apiError && (dimensionsError(names, 'store') ?? measureNameError(measureName, 'store'));
  }

  /** Charges the form, or another AdmittedForm of it, to the budget of the caches. */
  charge(): void {
    FORMS_ACCOUNT.charge(FORM_BYTES + NAME_BYTES * this.names.length + 2 * this.key.length);
  }
}

/** A form whose names are all in the schema of a table. */
export interface AdmittedForm {
  /** The TableWrites that has admitted it. */
  readonly owner: object;
  /** The type code of the measure name. */
  readonly type: number;
  readonly dimensionIds: readonly number[];
  readonly hasKeyDimension: boolean;
  readonly hasher: SeriesHasher;
}

export class Series {
  readonly form: SeriesForm;
  readonly packedValues: string;
  /** The size of the names and values of its dimensions in UTF-8. */
  readonly bytes: number;
  /** These belong to ingest, and hold for the table that the series was last written to. */
  admitted: AdmittedForm | undefined = undefined;
  /** The halves of the coordinate are signed, so that the runtime stores them in the object. */
  spaceHigh = 0;
  spaceLow = 0;
  generation = NO_GENERATION;
  id = 0;
  /** This belongs to OTLP (api/otlp/series-starts.ts). */
  recordedStart: number | undefined = undefined;
  #hash = 0;

  static of(measureName: string, names: readonly string[], values: readonly string[]): Series {
    return new Series(SeriesForm.of(packStrings([measureName, ...names])), packStrings(values));
  }

  constructor(form: SeriesForm, packedValues: string) {
    this.form = form;
    this.packedValues = packedValues;
    this.bytes = form.nameBytes + packedValues.length - form.names.length;
  }

  /**
   * A hash that is equal for all spellings of a series. It leaves out the names of the dimensions,
   * because a renamed one is also accepted under its former name.
   */
  get hash(): number {
    this.#hash ||= this.form.measureHash ^ hashInAnyOrder(this.packedValues);
    return this.#hash;
  }

  /** Decodes the dimensions, in the order in which they were received. */
  dimensions(): readonly { readonly name: string; readonly value: string }[] {
    const { names } = this.form;
    return unpackStrings(this.packedValues).map((value, at) => ({ name: names[at]!, value }));
  }
}

/** A decoder may also cache the reason why some bytes are no series. */
export function chargeSeries(series: Series | string, account: CacheAccount): void {
  account.charge(SERIES_BYTES + (typeof series === 'string' ? series : series.packedValues).length);
}

export function dimensionsError(
  names: readonly string[],
  rules: Rules = 'timestream',
): string | undefined {
  if (names.length === 0 && rules === 'timestream')
    return 'At least one dimension is required for a record.';
  const seen = new Set<string>();
  for (const name of names) {
    const isSlot = name === SLOT_DIMENSION && rules === 'store';
    const error = isSlot ? undefined : dimensionNameError(name, rules);
    if (error !== undefined) return error;
    if (seen.has(name)) return `The dimension name '${name}' occurs more than once in a record.`;
    seen.add(name);
  }
  return undefined;
}
