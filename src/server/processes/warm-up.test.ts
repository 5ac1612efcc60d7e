import { expect, test } from 'vitest';
import type { Logger } from '../../host/logger.ts';
import type { MagneticStore } from '../../magnetic/api.ts';
import type { WorkerPool } from '../../query/execute/api.ts';
import { warmUp } from './warm-up.ts';

/** A stand-in that throws when it is asked for anything but its settings and the tile index. */
const UNASKED = new Proxy(
  {
    workers: 1,
    summaryBytesMax: 1,
    manifests: { view: (tiles: unknown) => tiles },
    snapshot: ({ state }: { state: unknown }) => ({ state, release() {} }),
  },
  {
    get(target, name) {
      if (name in target) return target[name as keyof typeof target];
      throw new Error(`the warm-up has asked for ${String(name)}`);
    },
  },
);

test('the statements of the warm-up succeed, in place, without the engine and the objects', async () => {
  const warnings: unknown[] = [];
  await warmUp({
    workerPool: UNASKED as unknown as WorkerPool,
    magnetic: UNASKED as unknown as MagneticStore,
    logger: { warn: (fields: unknown) => warnings.push(fields) } as unknown as Logger,
  });
  expect(warnings).toEqual([]);
});
