import { expect, test } from 'vitest';
import { parseCells } from './cells-file.ts';
import { type DiscoveryListener, mismatchedAddresses } from './mismatched-addresses.ts';

const DISCOVERY: DiscoveryListener = { cell: undefined, scheme: 'http', host: 'd', port: 8453 };

test.each<[string, string, Partial<DiscoveryListener>, boolean]>([
  ['the same scheme and port', 'http://b:8453', {}, false],
  ['another port', 'http://b:9000', {}, true],
  ['another scheme', 'https://b:8453', {}, true],
  ['the default port', 'https://b', { scheme: 'https', port: 443 }, false],
  ['another port of the same host', 'http://d:9000', {}, false],
  ['another port of the same IPv6 host', 'http://[::1]:9000', { host: '::1' }, false],
  ['another scheme on the same host', 'https://d:9000', {}, true],
  ['a port that is not known yet', 'http://b:9000', { port: 0 }, false],
  ['the port at which a proxy serves this cell', 'https://b', { cell: 'a' }, false],
  ['another port than this cell', 'https://b:8453', { cell: 'a' }, true],
])('mismatchedAddresses() judges an address with %s', (_, url, listener, isMismatched) => {
  const cells = { a: { ingest: 'https://a', query: 'https://a' }, b: { ingest: url, query: url } };
  const map = parseCells(JSON.stringify({ cells, defaultCell: 'a' }));
  const found = mismatchedAddresses(map, { ...DISCOVERY, ...listener });
  expect(found.filter((text) => text.startsWith('cells.b.'))).toEqual(
    isMismatched ? [`cells.b.ingest is ${url}`, `cells.b.query is ${url}`] : [],
  );
});
