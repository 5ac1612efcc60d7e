/** The server that test files share (shared-server.ts). */
import { basename } from 'node:path';
import { expect, inject } from 'vitest';
import { clientsOf, type Tessera } from './tessera.ts';

export type SharedTessera = Pick<
  Tessera,
  'url' | 'accessKeyId' | 'secretAccessKey' | 'write' | 'query'
>;

/**
 * The account that the calling test file has on a running server with durable storage and without
 * special flags. Files that stop their server, move its clock or read its log start one themselves.
 */
export function sharedTessera(): SharedTessera {
  const name = basename(expect.getState().testPath ?? '');
  const key = { url: inject('sharedServer'), accessKeyId: name, secretAccessKey: name };
  return { ...key, ...clientsOf(key) };
}
