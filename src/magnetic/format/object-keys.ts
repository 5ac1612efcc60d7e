/**
 * The keys of the magnetic store:
 *
 *   tiles/<table id>/<random>.parquet     an object; names are never reused
 *   manifests/<table id>/<random>.json    a manifest (manifest-files.ts)
 *   set-aside/<key>                       either of them during its grace period, on a local disk
 */
import type { TableId } from '../../base/brand.ts';
import type { Objects } from '../../substrate/objects/api.ts';
import { type GetObject, MANIFESTS } from '../cache/manifest-files.ts';

export const OBJECTS = 'tiles/';
export const SET_ASIDE = 'set-aside/';

export function tableOfKey(key: string): TableId {
  return Number(key.split('/')[1]) as TableId;
}

/** Returns the key under which an unreferenced object is set aside. */
export function asideOf(key: string): string {
  return `${SET_ASIDE}${key}`;
}

/** Returns the prefixes of the objects and manifests of one table, or of all. */
export function prefixesOf(table?: TableId): readonly string[] {
  return [OBJECTS, MANIFESTS].map((prefix) =>
    table === undefined ? prefix : `${prefix}${table}/`,
  );
}

/** Returns a reader that also finds objects that have been set aside. */
export function getEvenIfSetAside(objects: Pick<Objects, 'get' | 'localPath'>): GetObject {
  return async (key) =>
    (await objects.get(key)) ??
    (objects.localPath(key) === undefined ? undefined : await objects.get(asideOf(key)));
}
