import { expect, onTestFinished, test, vi } from 'vitest';
import { systemRandom } from '../../host/random.ts';
import { freePorts, portAt } from './free-ports.ts';

test('a port is not given out again before its server has started', async () => {
  const draw = vi.spyOn(systemRandom, 'integer');
  onTestFinished(() => draw.mockRestore());
  const [first = 0] = await freePorts(1);
  draw.mockReturnValueOnce(draw.mock.results.at(-1)!.value);

  expect(await freePorts(1)).not.toEqual([first]);
  expect(await portAt('127.0.0.1', first)).toBe(first);
});
