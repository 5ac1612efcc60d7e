/** Serializes JSON in pieces, so that a large document can be written without a long pause. */

/** A JSON array whose elements are computed while it is written. It can be written once. */
export class LazyArray<T> {
  readonly elements: Iterable<T>;

  constructor(elements: Iterable<T>) {
    this.elements = elements;
  }

  static of<T, U>(items: Iterable<T>, toElement: (item: T) => U): LazyArray<U> {
    return new LazyArray(mapped(items, toElement));
  }

  toJSON(): readonly T[] {
    return [...this.elements];
  }
}

/** A JSON object whose arrays may be lazy. */
export type Lazy<T> = { readonly [Key in keyof T]: T[Key] | LazyArray<unknown> };

/**
 * Yields pieces that add up to `JSON.stringify(value)`. Members are evaluated in order, so a lazy
 * array may depend on the ones before it.
 */
export function* jsonPieces(value: unknown): Generator<string> {
  const isArray = value instanceof LazyArray || Array.isArray(value);
  if (!isLazy(value)) yield JSON.stringify(value) ?? 'null';
  else if (isArray) {
    let before = '[';
    for (const element of value instanceof LazyArray ? value.elements : value) {
      yield before;
      yield* jsonPieces(element);
      before = ',';
    }
    yield before === '[' ? '[]' : ']';
  } else {
    let before = '{';
    for (const [key, member] of Object.entries(value)) {
      if (member === undefined) continue;
      yield `${before}${JSON.stringify(key)}:`;
      yield* jsonPieces(member);
      before = ',';
    }
    yield '}';
  }
}

/** Looks two levels deep. Arrays that are nested further are written in one piece. */
function isLazy(value: unknown, depth = 2): value is object {
  if (value instanceof LazyArray) return true;
  if (depth === 0 || typeof value !== 'object' || value === null) return false;
  return Object.values(value).some((member) => isLazy(member, depth - 1));
}

function* mapped<T, U>(items: Iterable<T>, toElement: (item: T) => U): Generator<U> {
  for (const item of items) yield toElement(item);
}
