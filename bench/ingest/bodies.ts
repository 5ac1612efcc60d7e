/** Keeps the request bodies of a workload in a file, each after its length. */
import { closeSync, existsSync, openSync, readSync, renameSync, writevSync } from 'node:fs';
import { join } from 'node:path';
import { FROM_MS } from './samples.ts';
import { type Size, WORKLOADS } from './workloads.ts';

export function preparedBodies(directory: string, name: string, size: Size): readonly Buffer[] {
  const path = join(directory, `${name}-${size.series}-${size.rows}-${FROM_MS}.bodies`);
  const length = new Uint32Array(1);
  if (!existsSync(path)) {
    const file = openSync(`${path}.partial`, 'w');
    for (const body of WORKLOADS[name]!.bodies(size))
      writevSync(file, [length.fill(body.length), body]);
    closeSync(file);
    renameSync(`${path}.partial`, path);
  }
  const file = openSync(path, 'r');
  const bodies: Buffer[] = [];
  while (readSync(file, length) > 0) {
    bodies.push(Buffer.allocUnsafe(length[0]!));
    readSync(file, bodies.at(-1)!);
  }
  closeSync(file);
  return bodies;
}
