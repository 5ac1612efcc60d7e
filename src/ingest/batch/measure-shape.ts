/**
 * The names and types of a record's measures, without the values. Decoders reuse one object for
 * equal lists, so that it is validated, and its columns are looked up, once for all its records.
 */
import type { StoredType } from '../../base/types.ts';
import { type Attribute, attributeNameError, type Rules } from '../../catalog/api.ts';
import { UNNAMED } from '../../codecs/columns/api.ts';
import { valueCountError } from '../record-rules.ts';
import { MULTI, TIMESTAMP, typeName, VARCHAR, valueBytes, WIRE_TYPES } from '../value-type.ts';

/** Heap memory of a shape with its columns in a table, and of each of its measures. */
const SHAPE_BYTES = 1200;
const MEASURE_BYTES = 30;

export const TIMESTAMP_IS_INVALID = 'TIMESTAMP is an invalid measure value type.';

export class MeasureShape {
  /** The value of a single-measure record is UNNAMED. */
  readonly names: readonly string[];
  /** Type codes as in value-type.ts: those of the values, and that of the record. */
  readonly types: Uint8Array;
  readonly type: number;
  /** The indexes of the strings, and of the timestamps. */
  readonly texts: number[] = [];
  readonly timestamps: number[] = [];
  /** The size of all other values than strings, as it counts towards the limit of a record. */
  readonly fixedBytes: number = 0;
  /** Why no record can have this shape, if there is a reason. */
  readonly error: string | undefined;
  /** The same for a record of the Timestream API. */
  readonly apiError: string | undefined;

  constructor(names: readonly string[], types: readonly number[]) {
    this.names = names;
    this.types = new Uint8Array(types);
    for (const [at, type] of types.entries()) {
      if (type === VARCHAR) this.texts.push(at);
      else this.fixedBytes += valueBytes(type);
      if (type === TIMESTAMP) this.timestamps.push(at);
    }
    const scalars = names.filter((name) => name === UNNAMED).length;
    this.type = scalars === names.length ? (types[0] ?? MULTI) : MULTI;
    const errorBy = (rules: Rules) =>
      (this.type === TIMESTAMP ? TIMESTAMP_IS_INVALID : undefined) ??
      valueCountError(this.type, scalars, names.length - scalars, rules) ??
      (this.type === MULTI ? attributesError(names, rules) : undefined);
    this.apiError = errorBy('timestream');
    this.error = this.apiError && errorBy('store');
  }

  get length(): number {
    return this.names.length;
  }

  /** A single-measure record has none. */
  attributes(): readonly Attribute[] {
    if (this.type !== MULTI) return [];
    return this.names.map((name, at) => ({ name, type: typeName(this.types[at]!) as StoredType }));
  }

  /** The estimated memory of the shape and of what ingest keeps for it, without the names. */
  heapBytes(): number {
    return SHAPE_BYTES + MEASURE_BYTES * this.names.length;
  }
}

/** The shape of a row whose measures are all NULL. */
export const NO_MEASURES = new MeasureShape([], []);

/** The shapes of single-measure records, by their type codes. */
export const SCALAR_SHAPES = WIRE_TYPES.map((_, type) => new MeasureShape([UNNAMED], [type]));

function attributesError(names: readonly string[], rules: Rules): string | undefined {
  const seen = new Set<string>();
  for (const name of names) {
    const error = attributeNameError(name, rules);
    if (error !== undefined) return error;
    if (seen.has(name)) {
      return `The multi-measure attribute name '${name}' occurs more than once in a record.`;
    }
    seen.add(name);
  }
  return undefined;
}
