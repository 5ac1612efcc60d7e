/** Computes two independent hashes of each series. Each is a sum over the key columns. */
import { type KeyColumn, objectColumn } from '../../magnetic/api.ts';

export class SeriesHashes {
  readonly low: Int32Array;
  readonly high: Int32Array;

  constructor(series: number) {
    this.low = new Int32Array(series);
    this.high = new Int32Array(series);
  }

  /** Returns a function that adds a series' value in this column. */
  adderOf(key: KeyColumn): (series: number, text: string) => void {
    const seed = mixed(objectColumn(key).fieldId);
    return (series, text) => {
      let low = seed;
      let high = ~seed;
      for (let at = 0; at < text.length; at++) {
        low = Math.imul(low ^ text.charCodeAt(at), 0x01000193);
        high = Math.imul((high ^ (high >>> 15)) + text.charCodeAt(at), 0x9e3779b1);
      }
      this.low[series]! += mixed(low);
      this.high[series]! += mixed(high);
    };
  }
}

/** The finalizer of MurmurHash3, a bijection in which each bit affects all others. */
export function mixed(value: number): number {
  let hash = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
  return hash ^ (hash >>> 16);
}
