/** Tests what becomes of a seal when the thread for it cannot start: here it has not been built. */
import { expect, test } from 'vitest';
import { createMemoryStore } from '../../memory/api.ts';
import type { SealJob } from './seal-protocol.ts';
import { ThreadSealer } from './sealer.ts';

test('a seal fails when its thread cannot start, and so does the next one', async () => {
  const settings = {
    memoryBytesMax: 1,
    allowedDirectories: [],
    tempDir: '',
    spillLimit: new SharedArrayBuffer(8),
  };
  const memory = createMemoryStore({ memoryLimitBytes: 2 ** 20 });
  const sealer = new ThreadSealer({ settings, memory });
  const job: SealJob = {
    budget: { objectsMax: 1, listedBytesMax: 0, rewritesMax: 0 },
    layout: [],
    objects: [],
    generations: [],
    sortFirst: { kind: 'measure' },
    objectRowsMax: 1,
    staging: [],
  };
  for (let attempt = 0; attempt < 2; attempt++) {
    await expect(sealer.seal(job)).rejects.toThrow('seal-thread.js');
  }
  await sealer.stop();
});
