/**
 * Interns lists, so that each is stored once however many objects have it; equal lists get the same
 * number. Objects that were read from a snapshot share its list instances, which are found by
 * identity. Other instances that equal an interned list are not remembered, because there may be
 * millions.
 */
import { assertDefined } from '../base/assert.ts';
import type { ListReader } from './tile-object-json.ts';

export class SharedLists<T extends string | number> {
  readonly all: (readonly T[])[] = [];
  readonly #numbersByList = new Map<readonly T[], number>();
  readonly #numbersByText = new Map<string, number>();

  /** Returns the position of the list in `all`, and adds the list if no equal one is there. */
  numberOf(list: readonly T[]): number {
    let number = this.#numbersByList.get(list);
    if (number !== undefined) return number;
    const text = JSON.stringify(list);
    number = this.#numbersByText.get(text);
    if (number !== undefined) return number;
    number = this.all.push(list) - 1;
    this.#numbersByText.set(text, number);
    this.#numbersByList.set(list, number);
    return number;
  }

  /** Returns a reader that finds lists by their number. */
  static reader(
    numbers: readonly (readonly number[])[],
    texts: readonly (readonly string[])[],
  ): ListReader {
    return { numbers: (json) => listOf(json, numbers), texts: (json) => listOf(json, texts) };
  }
}

function listOf<T>(json: readonly T[] | number, all: readonly (readonly T[])[]): readonly T[] {
  return typeof json === 'number' ? assertDefined(all[json], `list ${json}`) : json;
}
