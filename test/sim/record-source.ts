/**
 * Generates random records: many series of all types, in-order and late timestamps, and upserts of
 * existing rows. Except for booleans and upserts of the same value, every record has a unique
 * value, so that a reader can tell which record of a key it sees.
 */
import type { Random } from '../../src/host/random.ts';
import type { Cell, SimRecord } from './sim-record.ts';
import { timeText } from './sim-record.ts';

const MINUTE = 60_000_000_000n;
const HOUR = 60n * MINUTE;

/** Kinds of records that take much memory for their number. */
export const SHAPES = ['long strings', 'sparse columns', 'new series'] as const;
export type Shape = (typeof SHAPES)[number];

/** Together with the other columns, these are more than a seal encodes in one piece. */
const SPARSE_COLUMNS = 32;

export interface RecordWishes {
  readonly nowNanos: bigint;
  readonly memoryHours: number;
  readonly magneticDays: number;
  /** Records that the table has, which can be changed or repeated. */
  readonly stored: readonly SimRecord[];
  /** Whether every value differs from those of all other records. */
  readonly isDistinct: boolean;
  /** Whether there are only a few series, so that requests write to the same ones. */
  readonly isNarrow: boolean;
  /** The shape of the new records. By default they are small. */
  readonly shape?: Shape | undefined;
}

export class RecordSource {
  readonly #random: Random;
  #serial = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  batch(wishes: RecordWishes): SimRecord[] {
    const size = this.#one(3) ? 1 + this.#random.integer(4) : 5 + this.#random.integer(25);
    const lateness = this.#lateness(wishes);
    const isUpserting = wishes.stored.length > 0 && this.#one(3);
    const records: SimRecord[] = [];
    for (let at = 0; at < size; at++) {
      if (isUpserting && this.#one(2)) records.push(this.#changed(wishes));
      else records.push(this.#new(wishes, lateness));
      if (!wishes.isDistinct && this.#one(20)) records.push(this.#again(records.at(-1)!));
    }
    return records.slice(0, 100);
  }

  /** Records of two series with consecutive times, which have more columns than a seal's piece. */
  backfill(fromNanos: bigint, count: number): SimRecord[] {
    return Array.from({ length: count }, (_, at) => ({
      dimensions: { host: `bulk${at % 2}`, region: 'eu' },
      measureName: 'bulk',
      value: { serial: this.#bigint(), [`sparse${(at >> 6) % SPARSE_COLUMNS}`]: this.#double() },
      time: fromNanos + BigInt(at),
      version: 1n,
    }));
  }

  /** The largest age of the records in a batch. */
  #lateness({ memoryHours, magneticDays }: RecordWishes): bigint {
    const memory = BigInt(memoryHours) * HOUR;
    const magnetic = BigInt(magneticDays) * 24n * HOUR;
    const kind = this.#random.integer(20);
    if (kind < 11) return 2n * MINUTE;
    if (kind < 16) return memory;
    if (kind < 18) return memory + 12n * HOUR;
    return memory + magnetic + 2n * HOUR;
  }

  #new({ nowNanos, isDistinct, isNarrow, shape }: RecordWishes, lateness: bigint): SimRecord {
    const back = (lateness * BigInt(this.#random.integer(1_000_000))) / 1_000_000n;
    const ahead = this.#one(30) ? BigInt(this.#random.integer(20)) * MINUTE : 0n;
    const grain = this.#one(4) ? 1n : this.#one(2) ? 1_000_000n : 30_000_000_000n;
    const time = ((nowNanos - back + ahead) / grain) * grain;
    if (shape !== undefined) return { ...this.#shaped(shape), time, version: 1n };
    if (isNarrow) {
      const dimensions = { host: `h${this.#random.integer(2)}` };
      return { dimensions, measureName: 'count0', value: this.#bigint(), time, version: 1n };
    }
    const dimensions: Record<string, string> = { host: `h${this.#random.integer(10)}` };
    if (this.#one(2)) dimensions['region'] = this.#of(['eu', 'us', 'ü ', "q'"]);
    if (this.#one(40)) dimensions[`rack${this.#random.integer(2)}`] = 'r';
    const version = this.#one(4) ? BigInt(1 + this.#random.integer(5)) : 1n;
    return { dimensions, ...this.#measured(isDistinct), time, version };
  }

  #shaped(shape: Shape): Omit<SimRecord, 'time' | 'version'> {
    const host = `h${this.#random.integer(10)}`;
    if (shape === 'long strings') {
      const value = { serial: this.#bigint(), v: this.#longVarchar() };
      return { dimensions: { host }, measureName: 'stats0', value };
    }
    if (shape === 'new series') {
      const dimensions = { host, pod: this.#noise(100 + this.#random.integer(900)) };
      return { dimensions, measureName: 'count1', value: this.#bigint() };
    }
    const value: Record<string, Cell> = { serial: this.#bigint() };
    for (let cells = 1 + this.#random.integer(4); cells > 0; cells--) {
      value[`sparse${this.#random.integer(SPARSE_COLUMNS)}`] = this.#double();
    }
    return { dimensions: { host }, measureName: `stats${this.#random.integer(4)}`, value };
  }

  #longVarchar(): Cell {
    const text = this.#noise(1000 + this.#random.integer(900));
    return { type: 'VARCHAR', sent: text, read: text };
  }

  /** A string that hardly compresses. */
  #noise(length: number): string {
    let text = '';
    while (text.length < length) text += this.#random.integer(2 ** 30).toString(36);
    return text.slice(0, length);
  }

  #measured(isDistinct: boolean): Pick<SimRecord, 'measureName' | 'value'> {
    const kind = this.#random.integer(isDistinct ? 9 : 10);
    const measureName = (name: string) => `${name}${this.#random.integer(4)}`;
    if (kind < 2) return { measureName: measureName('temperature'), value: this.#double() };
    if (kind < 4) return { measureName: measureName('count'), value: this.#bigint() };
    if (kind < 6) return { measureName: measureName('state'), value: this.#varchar() };
    if (kind < 9) return { measureName: measureName('stats'), value: this.#attributes() };
    return { measureName: measureName('ok'), value: this.#boolean() };
  }

  #attributes(): Record<string, Cell> {
    const cells: Record<string, Cell> = { serial: this.#bigint() };
    if (this.#one(2)) cells['d'] = this.#double();
    if (this.#one(2)) cells['v'] = this.#varchar();
    if (this.#one(2)) cells['o'] = this.#boolean();
    if (this.#one(2)) cells['t'] = this.#timestamp();
    if (this.#one(3)) cells['b'] = this.#extreme();
    if (this.#one(40)) cells[`extra${this.#random.integer(3)}`] = this.#double();
    return cells;
  }

  /**
   * Another version of a stored record, which is higher, equal or lower, mostly with another value.
   */
  #changed({ stored, isDistinct }: RecordWishes): SimRecord {
    const old = this.#of(stored);
    const kind = this.#random.integer(10);
    const version = kind < 6 ? old.version + BigInt(1 + this.#random.integer(3)) : old.version;
    const lower = kind === 9 && version > 1n ? version - 1n : version;
    const isSame = !isDistinct && this.#one(4);
    return { ...old, version: lower, value: isSame ? old.value : this.#valueLike(old) };
  }

  #again(record: SimRecord): SimRecord {
    const kind = this.#random.integer(3);
    if (kind === 0) return record;
    const version = kind === 1 ? record.version + 1n : record.version;
    return { ...record, version, value: this.#valueLike(record) };
  }

  #valueLike({ value }: SimRecord): SimRecord['value'] {
    const { type } = value as { readonly type?: Cell['type'] | Cell };
    if (type === 'DOUBLE') return this.#double();
    if (type === 'BIGINT') return this.#bigint();
    if (type === 'VARCHAR') return this.#varchar();
    return type === 'BOOLEAN' ? this.#boolean() : this.#attributes();
  }

  #double(): Cell {
    this.#serial += 1;
    const value = this.#serial / 4;
    const sent = this.#one(2) ? `-${value}` : `${value}`;
    return { type: 'DOUBLE', sent, read: Number.isInteger(value) ? `${sent}.0` : sent };
  }

  #bigint(): Cell {
    this.#serial += 1;
    const text = `${this.#one(2) ? BigInt(this.#serial) : -(BigInt(this.#serial) << 33n)}`;
    return { type: 'BIGINT', sent: text, read: text };
  }

  #extreme(): Cell {
    const text = this.#of(['9223372036854775807', '-9223372036854775808', '0', '-1']);
    return { type: 'BIGINT', sent: text, read: text };
  }

  #varchar(): Cell {
    this.#serial += 1;
    const text = `${this.#of(['', 'long text that is no short string ', '\'"%', 'ß\u{1f600}'])}${this.#serial}`;
    return { type: 'VARCHAR', sent: text, read: text };
  }

  #boolean(): Cell {
    const text = this.#of(['true', 'false']);
    return { type: 'BOOLEAN', sent: text, read: text };
  }

  #timestamp(): Cell {
    const nanos = this.#of([0n, 1_700_000_000_123_456_789n, 9_223_372_036_854_775_806n]);
    return { type: 'TIMESTAMP', sent: `${nanos}`, read: timeText(nanos) };
  }

  #one(of: number): boolean {
    return this.#random.integer(of) === 0;
  }

  #of<T>(all: readonly T[]): T {
    return all[this.#random.integer(all.length)] as T;
  }
}
