import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { BackgroundTask, type BackgroundTaskOptions } from './background-task.ts';
import { systemTimers } from './timers.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Starts a task with an interval of 100 ms, and records when its runs begin. */
function startTask(options: Pick<BackgroundTaskOptions, 'run' | 'runsAtStart' | 'onError'>) {
  const startMs = Date.now();
  const starts: number[] = [];
  const run = () => {
    starts.push(Date.now() - startMs);
    return options.run();
  };
  const task = new BackgroundTask({ ...options, timers: systemTimers, intervalMs: 100, run });
  return { task: task.start(), starts };
}

it('pauses between the end of a run and the next, so slow runs do not overlap', async () => {
  const { starts } = startTask({ run: () => systemTimers.sleep(250) });
  await vi.advanceTimersByTimeAsync(900);
  expect(starts).toEqual([100, 450, 800]);
});

it('can run at once, and lets a run choose the next pause', async () => {
  const pauses = [10, undefined, 0];
  const { starts } = startTask({ runsAtStart: true, run: async () => pauses.shift() });
  await vi.advanceTimersByTimeAsync(200);
  expect(starts.slice(0, 3)).toEqual([0, 10, 110]);
  expect(starts).toHaveLength(4);
});

it('reports an error and continues', async () => {
  const onError = vi.fn();
  const { starts } = startTask({ run: () => Promise.reject(new Error('broken')), onError });
  await vi.advanceTimersByTimeAsync(250);
  expect(starts).toEqual([100, 200]);
  expect(onError).toHaveBeenCalledTimes(2);
});

it('stops after the current run, and cannot be started again', async () => {
  const { task, starts } = startTask({ runsAtStart: true, run: () => systemTimers.sleep(50) });
  const onStopped = vi.fn();
  void task.stop().then(onStopped);
  await vi.advanceTimersByTimeAsync(49);
  expect(onStopped).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(1);
  expect(onStopped).toHaveBeenCalled();
  task.start();
  await vi.advanceTimersByTimeAsync(1000);
  expect(starts).toEqual([0]);
});
