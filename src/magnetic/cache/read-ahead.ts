/**
 * Fetches the files of one reader ahead of it, as far as the disk cache has room.
 *
 *     reads      ✓ ✓ ✓ ● ▓ ▓ ▓ ▓ · · · ·      ● being read      ▓ pinned, and being fetched
 *
 * The list only says what the reader is expected to need. It gets any other part of these files
 * when it asks for it.
 */

import { assertDefined } from '../../base/assert.ts';
import { allEnded } from '../../base/concurrency/all-ended.ts';
import { OBJECTS_AHEAD_MAX } from '../../base/limits/range-reads.ts';
import type { StoredFile } from '../collection/object-checks.ts';
import type { FileRead, ObjectPin, PinObject } from './object-pins.ts';

/** The files of a reader. */
export interface FileReading extends ObjectPin {
  /** Present if the reader has to pin each file, and name its parts, before it reads them. */
  readonly pinObject: PinObject | undefined;
}

export interface ReadAheadDeps {
  /** `isAhead` is false if the reader itself asks. */
  readonly pin: (read: FileRead, isAhead: boolean) => ObjectPin;
  readonly fits: (objects: readonly StoredFile[]) => boolean;
  readonly path: (key: string) => string;
}

/** A reader begins when so many files have arrived, so that it works while the others do. */
const AWAITED_MAX = 16;

export class ReadAhead implements FileReading {
  readonly fetch: FileReading['fetch'];
  readonly #reads: readonly FileRead[];
  readonly #deps: ReadAheadDeps;
  /** Where each path first occurs in the list. */
  readonly #places = new Map<string, number>();
  readonly #ahead = new Map<number, ObjectPin>();

  /** `reads` have no bases. Nothing is fetched until fetch() or pinObject() is called. */
  constructor(reads: readonly FileRead[], deps: ReadAheadDeps) {
    this.#reads = reads;
    this.#deps = deps;
    for (let at = reads.length - 1; at >= 0; at--)
      this.#places.set(deps.path(reads[at]!.object.key), at);
    const missing = this.#pinFrom(0);
    const fetch = async () => void (await allEnded(missing.map(begin).slice(0, AWAITED_MAX)));
    this.fetch = missing.length === 0 ? undefined : fetch;
  }

  readonly pinObject: PinObject = (path, parts) => {
    const place = assertDefined(this.#places.get(path), 'a file of the reader');
    const pin = this.#deps.pin({ object: this.#reads[place]!.object, parts }, false);
    this.#releaseWhere((at) => at < place);
    // The reader's own request goes first.
    const fetched = pin.fetch && begin(pin);
    for (const each of this.#pinFrom(place + 1)) void begin(each);
    return { fetch: fetched && (() => fetched), release: pin.release };
  };

  readonly release = (): void => this.#releaseWhere(() => true);

  /** Returns the new pins that have to be fetched. */
  #pinFrom(first: number): readonly ObjectPin[] {
    const { pin, fits } = this.#deps;
    const added: ObjectPin[] = [];
    for (const [nth, read] of this.#reads.slice(first, first + OBJECTS_AHEAD_MAX).entries()) {
      if (read.isUncertain || this.#ahead.has(first + nth)) continue;
      if (!fits([read.object])) break;
      added.push(pin(read, true));
      this.#ahead.set(first + nth, added.at(-1)!);
    }
    return added.filter(({ fetch }) => fetch !== undefined);
  }

  #releaseWhere(test: (place: number) => boolean): void {
    for (const [place, pin] of this.#ahead) {
      if (test(place) && this.#ahead.delete(place)) pin.release();
    }
  }
}

/** Nobody need wait for the result, as the reader gets the error when it asks for that file. */
function begin({ fetch }: ObjectPin): Promise<void> {
  const fetched = fetch?.() ?? Promise.resolve();
  fetched.catch(() => {});
  return fetched;
}
