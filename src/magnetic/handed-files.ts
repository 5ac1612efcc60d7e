/**
 * Files that one process hands to another through the object store. They lie among the objects of a
 * table, so those that a crash leaves behind are collected and erased like any other orphan.
 */
import type { TableId } from '../base/brand.ts';
import type { Objects } from '../substrate/objects/api.ts';
import { OBJECTS } from './format/object-keys.ts';

/** Names the files that one statement expects. */
export interface Handover {
  readonly table: TableId;
  readonly id: string;
}

export class HandedFiles {
  readonly #objects: Objects;
  readonly #newName: () => string;

  constructor(objects: Objects, newName: () => string) {
    this.#objects = objects;
    this.#newName = newName;
  }

  /** Moves a local file into the store, and returns its key. */
  async put(handover: Handover, path: string): Promise<string> {
    const key = `${prefixOf(handover)}${this.#newName()}.parquet`;
    await this.#objects.putFileIfAbsent(key, path);
    return key;
  }

  async fetch(key: string, path: string): Promise<void> {
    if (!(await this.#objects.getFile(key, path))) throw new Error(`${key} has been deleted`);
  }

  async delete(keys: Iterable<string> | AsyncIterable<string>): Promise<void> {
    for await (const key of keys) await this.#objects.delete(key);
  }

  list(handover: Handover): AsyncIterable<string> {
    return this.#objects.list(prefixOf(handover));
  }
}

function prefixOf({ table, id }: Handover): string {
  return `${OBJECTS}${table}/${id}-`;
}
