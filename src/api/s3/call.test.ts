import { expect, test } from 'vitest';
import { storedHeaders } from './call.ts';

test.each([
  ['aws-chunked', undefined],
  ['gzip,aws-chunked', 'gzip'],
  ['aws-chunked, gzip', 'gzip'],
  ['gzip', 'gzip'],
])('a file that comes as %s is stored as %s', (sent, stored) => {
  expect(storedHeaders({ 'content-encoding': sent })['content-encoding']).toBe(stored);
});
