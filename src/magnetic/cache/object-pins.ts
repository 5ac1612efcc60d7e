/**
 * Lets a reader pin the files of objects one after the other, also in a thread that has no magnetic
 * store.
 *
 *   thread (PinClient) ── pin ────► main thread (PinServer)   pins the file, fetches its parts
 *                      ◄─ pinned ──                           they are readable, or it failed
 *                      ── unpin ──►                           the file may be evicted
 *
 * The error of a failed fetch stays in the main thread, which reports it when the reader has
 * failed.
 */
import type { StoredFile } from '../collection/object-checks.ts';
import type { ObjectParts } from '../read/object-parts.ts';

/** Some parts of an object's file, by default all. A deletion list is always read whole. */
export interface FileRead {
  readonly object: StoredFile;
  readonly parts?: ObjectParts | undefined;
  /** Whether it may well not be read, and so is not fetched ahead. */
  readonly isUncertain?: boolean;
}

export interface ObjectPin {
  /** Resolves when the engine can read the objects. It is undefined when it can already. */
  readonly fetch: (() => Promise<void>) | undefined;
  /** Releases the pin. Must be called exactly once. */
  readonly release: () => void;
}

/** Pins one of the files that a reader holds, by its local path. */
export type PinObject = (path: string, parts?: ObjectParts) => ObjectPin;

/** Makes parts of a file readable. Resolves with the function that releases it. */
export type FetchFile = (path: string, parts?: ObjectParts) => Promise<() => void>;

export function fetchBy(pinObject: PinObject): FetchFile {
  return (path, parts) => fetched(pinObject(path, parts));
}

async function fetched({ fetch, release }: ObjectPin): Promise<() => void> {
  try {
    await fetch?.();
    return release;
  } catch (error) {
    release();
    throw error;
  }
}

export type PinRequest =
  | {
      readonly kind: 'pin';
      readonly id: number;
      readonly path: string;
      readonly parts: ObjectParts | undefined;
    }
  | { readonly kind: 'unpin'; readonly id: number };

export interface PinResponse {
  readonly kind: 'pinned';
  readonly id: number;
  readonly isFailed: boolean;
}

/** Keeps the pins of one reader in another thread. */
export class PinServer {
  /** The first error of a fetch. */
  error: unknown;
  readonly #pinObject: PinObject;
  readonly #send: (response: PinResponse) => void;
  readonly #pins = new Map<number, ObjectPin>();

  constructor(pinObject: PinObject, send: (response: PinResponse) => void) {
    this.#pinObject = pinObject;
    this.#send = send;
  }

  async receive(request: PinRequest): Promise<void> {
    const { id } = request;
    if (request.kind === 'unpin') {
      this.#pins.get(id)?.release();
      this.#pins.delete(id);
      return;
    }
    let isFailed = false;
    try {
      const pin = this.#pinObject(request.path, request.parts);
      this.#pins.set(id, pin);
      await pin.fetch?.();
    } catch (error) {
      this.error ??= error;
      isFailed = true;
    }
    this.#send({ kind: 'pinned', id, isFailed });
  }

  /** Releases the remaining pins, once the reader has ended or its thread has died. */
  close(): void {
    for (const { release } of this.#pins.values()) release();
    this.#pins.clear();
  }
}

/** Requests the pins of one reader from the main thread. */
export class PinClient {
  readonly #send: (request: PinRequest) => void;
  readonly #waiting = new Map<number, (isFailed: boolean) => void>();
  #lastId = 0;

  constructor(send: (request: PinRequest) => void) {
    this.#send = send;
  }

  readonly pinObject: PinObject = (path, parts) => {
    const id = ++this.#lastId;
    const hasFailed = new Promise<boolean>((resolve) => this.#waiting.set(id, resolve));
    this.#send({ kind: 'pin', id, path, parts });
    return {
      fetch: async () => {
        if (await hasFailed) throw new Error(`the file ${path} could not be fetched`);
      },
      release: () => this.#send({ kind: 'unpin', id }),
    };
  };

  receive({ id, isFailed }: PinResponse): void {
    this.#waiting.get(id)?.(isFailed);
    this.#waiting.delete(id);
  }
}
