/** Tests how a member goes on when its workers do not return a compaction. */
import { once } from 'node:events';
import { serialize } from 'node:v8';
import { expect, test } from 'vitest';
import { COMPACTOR_BACKOFF_MS, REMOTE_COMPACTION_MS_MAX } from '../../base/limits/cluster.ts';
import { SealAbandoned } from '../seal/seal-protocol.ts';
import { type Compactors, RemoteCompaction } from './remote-compaction.ts';

const hang: Compactors['compact'] = (_worker, _request, signal) =>
  once(signal, 'abort').then(() => Promise.reject(new Error('hung up')));

function memberWith(compact: Compactors['compact']) {
  const state = { ms: 0, isFull: false, tick: (): void => {} };
  const remote = new RemoteCompaction({
    compactors: { workers: ['a', 'b'], compact },
    memory: { isFull: () => state.isFull },
    clock: { elapsedMs: () => state.ms },
    timers: {
      every(_ms, tick) {
        state.tick = tick;
        return () => {};
      },
    },
    logger: { warn() {} },
  });
  const run = (weight = 100) =>
    remote.run({ job: { objects: [{ key: 'k', weight }], objectRowsMax: 100 } } as never);
  return { state, remote, run };
}

test('each worker takes one job, and small ones stay with the member', async () => {
  const { run } = memberWith(async (worker) => serialize(worker));
  expect(await run(1)).toBeUndefined();
  expect((await Promise.all([run(), run(), run()])).sort()).toEqual(['a', 'b', undefined]);
});

test('a worker that hangs loses its job, and gets none for a while', async () => {
  const { state, remote, run } = memberWith(hang);
  const running = run();
  state.ms = REMOTE_COMPACTION_MS_MAX + 1;
  state.tick();
  expect(await running).toBeUndefined();
  expect(remote.idleWorkers).toHaveLength(1);
  state.ms += COMPACTOR_BACKOFF_MS;
  expect(remote.idleWorkers).toHaveLength(2);
});

test.each(['a flush', 'a shutdown'])('a job gives way to %s', async (reason) => {
  const { state, remote, run } = memberWith(hang);
  const running = run();
  if (reason === 'a flush') state.isFull = true;
  else remote.stop();
  state.tick();
  await expect(running).rejects.toBeInstanceOf(SealAbandoned);
  expect(remote.idleWorkers).toHaveLength(2);
});
