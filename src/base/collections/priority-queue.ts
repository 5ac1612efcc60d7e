/**
 * A set of keys, ordered by a number such as the time at which each is due. It is an indexed binary
 * min-heap: adding, moving and removing a key take O(log n).
 */

export class PriorityQueue<Key> {
  readonly #keys: Key[] = [];
  readonly #priorities: number[] = [];
  readonly #positions = new Map<Key, number>();

  get size(): number {
    return this.#keys.length;
  }

  /** A key with the lowest priority; undefined if the queue is empty. */
  get first(): Key | undefined {
    return this.#keys[0];
  }

  /** The lowest priority; infinite if the queue is empty. */
  get lowest(): number {
    return this.#priorities[0] ?? Number.POSITIVE_INFINITY;
  }

  has(key: Key): boolean {
    return this.#positions.has(key);
  }

  /** Adds or moves the key. An infinite priority, which means "never", removes it. */
  set(key: Key, priority: number): void {
    if (priority === Number.POSITIVE_INFINITY) this.delete(key);
    else this.#sift(key, priority, this.#positions.get(key) ?? this.size);
  }

  /** Like set(), unless the key has a lower priority already. */
  lower(key: Key, priority: number): void {
    const position = this.#positions.get(key);
    if (position === undefined || priority < this.#priorities[position]!) this.set(key, priority);
  }

  delete(key: Key): void {
    const position = this.#positions.get(key);
    if (position === undefined) return;
    this.#positions.delete(key);
    const [last, priority] = [this.#keys.pop()!, this.#priorities.pop()!];
    if (position < this.size) this.#sift(last, priority, position);
  }

  /** Removes and returns the keys whose priority is at most `bound`, the lowest first. */
  takeUpTo(bound: number): Key[] {
    const taken: Key[] = [];
    while (this.size > 0 && this.lowest <= bound) {
      const key = this.#keys[0]!;
      taken.push(key);
      this.delete(key);
    }
    return taken;
  }

  /** Moves the hole at `start` up or down to where the key belongs, and puts the key there. */
  #sift(key: Key, priority: number, start: number): void {
    const priorities = this.#priorities;
    let hole = start;
    const fillFrom = (position: number): void => {
      this.#put(hole, this.#keys[position]!, priorities[position]!);
      hole = position;
    };
    while (hole > 0 && priority < priorities[(hole - 1) >> 1]!) fillFrom((hole - 1) >> 1);
    for (let child = 2 * hole + 1; child < this.size; child = 2 * hole + 1) {
      if (child + 1 < this.size && priorities[child + 1]! < priorities[child]!) child += 1;
      if (priority <= priorities[child]!) break;
      fillFrom(child);
    }
    this.#put(hole, key, priority);
  }

  #put(position: number, key: Key, priority: number): void {
    this.#keys[position] = key;
    this.#priorities[position] = priority;
    this.#positions.set(key, position);
  }
}
