/** The disk of a simulated member. While it is full, every write is truncated partway. */
import { statSync, truncateSync } from 'node:fs';
import type { Disk, DiskFile } from '../../../src/host/files/disk.ts';
import { nodeDisk } from '../../../src/host/files/node-disk.ts';
import type { CellGround } from './sim-ground.ts';

interface Machine {
  readonly ground: Pick<CellGround, 'full'>;
  readonly name: string;
}

/** Call this after writing these files without a Disk. Throws if the disk is full. */
export function checkRoom({ ground, name }: Machine, paths: readonly string[]): void {
  if (!ground.full.has(name)) return;
  for (const path of paths) truncateSync(path, Math.floor(statSync(path).size / 2));
  throw Object.assign(new Error('ENOSPC: no space left on device'), { code: 'ENOSPC' });
}

export function diskOf(machine: Machine): Disk {
  const open: Disk['open'] = async (path, mode) => {
    const file = await nodeDisk.open(path, mode);
    const write: DiskFile['write'] = async (buffers, position) => {
      // The disk cache writes into the holes of a file, whose other ranges a failure leaves alone.
      const isHole = machine.ground.full.has(machine.name) && path.includes('/magnetic/files/');
      await file.write(
        isHole ? buffers.map((all) => all.subarray(0, all.length >> 1)) : buffers,
        position,
      );
      checkRoom(machine, isHole ? [] : [path]);
    };
    return new Proxy(file, {
      get(_, key: keyof DiskFile) {
        const own = key === 'write' ? write : file[key];
        return typeof own === 'function' ? own.bind(file) : own;
      },
    });
  };
  // Whether a read is done at once depends on real time.
  return { ...nodeDisk, open, readAtOnce: () => undefined };
}
