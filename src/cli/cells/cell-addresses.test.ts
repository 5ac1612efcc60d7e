import { expect, test } from 'vitest';
import { cellAddresses, findCellAddresses } from './cell-addresses.ts';

const addresses = (places: ReturnType<typeof cellAddresses>) =>
  places.map(({ name, host, port }) => `${name} ${host}:${port}`);

test('cells have the port of the discovery at addresses of their own', () => {
  expect(addresses(cellAddresses(2, 8453, true))).toEqual([
    'cell1 127.0.0.2:8453',
    'cell2 127.0.0.3:8453',
  ]);
});

test('cells have the next ports where there is one address only', () => {
  expect(addresses(cellAddresses(2, 8453, false))).toEqual([
    'cell1 127.0.0.1:8454',
    'cell2 127.0.0.1:8455',
  ]);
});

test('port 0 stands for one port that is free everywhere', async () => {
  const { port, places } = await findCellAddresses(3, 0);
  expect(port).toBeGreaterThan(0);
  expect(places).toHaveLength(3);
  expect((await findCellAddresses(3, 8453)).port).toBe(8453);
});
