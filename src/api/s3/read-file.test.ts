import { expect, test } from 'vitest';
import type { OpenFile } from '../../substrate/buckets/api.ts';
import { headObject } from './read-file.ts';

function headWith(disposition: string) {
  const file = { bytes: 0, etag: 'a', modifiedMs: 0, headers: {}, close: async () => {} };
  const buckets = { openFile: async () => file as unknown as OpenFile, has: async () => true };
  const query = new URLSearchParams({ 'response-content-disposition': disposition });
  return headObject({ bucket: 'b', key: 'k', query, headers: {}, buckets });
}

test('a query parameter overrides a response header only with characters that HTTP allows', async () => {
  expect((await headWith('café')).headers).toMatchObject({ 'content-disposition': 'café' });
  await expect(headWith('温度')).rejects.toThrow('cannot be represented using ISO-8859-1');
  await expect(headWith('a\r\nb')).rejects.toThrow('cannot be represented using ISO-8859-1');
});
