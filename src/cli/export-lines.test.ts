import { expect, test } from 'vitest';
import { fromHere } from './export-lines.ts';

test('a wildcard listen address is replaced by one that clients can connect to', () => {
  expect(fromHere('http://0.0.0.0:8453')).toBe('http://localhost:8453');
  expect(fromHere('https://[::]:8453')).toBe('https://localhost:8453');
  expect(fromHere('http://10.0.0.1:8453')).toBe('http://10.0.0.1:8453');
});
