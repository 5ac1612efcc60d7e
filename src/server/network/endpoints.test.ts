import { expect, test } from 'vitest';
import type { ClusterConfig } from '../../host/config/config.ts';
import { memberOf } from './endpoints.ts';

test('the address of a member has the scheme that its port speaks', () => {
  const urlOf = (own: string, memberUrl?: string) =>
    memberOf({ memberUrl, zone: 'a' } as ClusterConfig, own).url;
  expect(urlOf('https://10.0.0.1:8453')).toBe('https://10.0.0.1:8453');
  expect(urlOf('https://0.0.0.0:8453', 'http://a1:8453')).toBe('https://a1:8453');
  expect(urlOf('http://0.0.0.0:8453', 'http://a1:8453')).toBe('http://a1:8453');
  // Something else before this member may have a certificate.
  expect(urlOf('http://0.0.0.0:8453', 'https://a1')).toBe('https://a1');
});
