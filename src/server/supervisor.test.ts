import { expect, test } from 'vitest';
import { Supervisor } from './supervisor.ts';

function supervised(stops: Record<string, () => unknown>) {
  const events: string[] = [];
  let timeOut = () => {};
  const after = (_: number, callback: () => void) => {
    timeOut = callback;
    return () => {};
  };
  const supervisor = new Supervisor({ warn() {} }, { after });
  for (const [name, stop] of Object.entries(stops)) {
    supervisor.add(name === 'store' ? 'resources' : 'work', name, {
      start: () => events.push(`start ${name}`),
      stop: () => events.push(`stop ${name}`) && stop(),
    });
  }
  return { supervisor, events, timeOut: () => timeOut() };
}

test('components start once, and those of a stage stop in the reverse order', async () => {
  const { supervisor, events } = supervised({ store() {}, first() {}, last() {} });
  await supervisor.start();
  await supervisor.start();
  expect(await supervisor.stop('work')).toBe(true);
  expect(events).toEqual(['start store', 'start first', 'start last', 'stop last', 'stop first']);
});

test('a component that fails to stop does not keep the others from stopping', async () => {
  const failing = () => Promise.reject(new Error('the disk is full'));
  const { supervisor, events } = supervised({ first() {}, failing });
  expect(await supervisor.stop('work')).toBe(true);
  expect(events).toEqual(['stop failing', 'stop first']);
});

test('what a component uses keeps running if that does not stop in time', async () => {
  const { supervisor, events, timeOut } = supervised({
    first() {},
    stuck: () => new Promise(() => {}),
  });
  const stopping = supervisor.stop('work');
  timeOut();
  expect(await stopping).toBe(false);
  expect(events).toEqual(['stop stuck']);
});
