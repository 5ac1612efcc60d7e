import { expect, test } from 'vitest';
import { cellAddresses, findCellAddresses } from './cell-addresses.ts';

const addresses = (cells: ReturnType<typeof cellAddresses>) =>
  cells.map(({ name, host, port }) => `${name} ${host}:${port}`);

test('each cell listens on its own address, at the port of the discovery server', () => {
  expect(addresses(cellAddresses(2, 8453, true))).toEqual([
    'cell1 127.0.0.2:8453',
    'cell2 127.0.0.3:8453',
  ]);
});

test('cells use consecutive ports if there is only one address', () => {
  expect(addresses(cellAddresses(2, 8453, false))).toEqual([
    'cell1 127.0.0.1:8454',
    'cell2 127.0.0.1:8455',
  ]);
});

test('port 0 selects one port that is free on all addresses', async () => {
  const { port, addresses } = await findCellAddresses(3, 0);
  expect(port).toBeGreaterThan(0);
  expect(addresses).toHaveLength(3);
  expect((await findCellAddresses(3, 8453)).port).toBe(8453);
});
