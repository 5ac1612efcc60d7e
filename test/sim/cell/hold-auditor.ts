/**
 * Checks that a member reads only objects that it holds. A bucket keeps a replaced object in place
 * for hours, so the simulated clients would not notice. A single server moves it away at once, and
 * would report the rows as missing.
 */

import type { FileRead, MagneticStore, ObjectHold } from '../../../src/magnetic/api.ts';

export const UNHELD_READ = 'an object is read that was retired before it was held';

export function auditHolds(magnetic: MagneticStore, report: (key: string) => void): void {
  /** Each retired key, with the number of those before it. */
  const retired = new Map<string, number>();
  const retire = magnetic.retire.bind(magnetic);
  magnetic.retire = (keys, reason) => {
    for (const key of keys) if (!retired.has(key)) retired.set(key, retired.size);
    retire(keys, reason);
  };
  const snapshot = magnetic.snapshot.bind(magnetic);
  magnetic.snapshot = (catalog) => {
    const [taken, before] = [snapshot(catalog), retired.size];
    const checked = (objects: Parameters<ObjectHold['hold']>[0]) => {
      for (const { key } of objects) if ((retired.get(key) ?? before) < before) report(key);
      return objects;
    };
    const checkedReads = (reads: readonly FileRead[]) => {
      checked(reads.map(({ object }) => object));
      return reads;
    };
    return {
      ...taken,
      hold: (objects) => taken.hold(checked(objects)),
      pin: (objects, options) => taken.pin(checked(objects), options),
      pinParts: (reads, options) => taken.pinParts(checkedReads(reads), options),
      read: (reads, options) => taken.read(checkedReads(reads), options),
    };
  };
}
