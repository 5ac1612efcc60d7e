import { chmodSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { needs } from '../../test/harness/needs.ts';
import {
  credentialsFileOf,
  InvalidCredentials,
  keysForAccounts,
  openCredentials,
  readCredentials,
} from './credentials.ts';

let directory: string;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'tessera-credentials-'));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

describe('openCredentials', () => {
  it('makes one key, readable by its owner only, and gives it again', () => {
    const made = openCredentials(directory);
    expect(made.keys).toHaveLength(1);
    const file = made.file ?? '';
    chmodSync(file, 0o644);
    expect(openCredentials(directory).keys).toEqual(made.keys);
    expect(statSync(file).mode & 0o777).toBe(0o600);
  });

  it('reads a file that begins with a byte-order mark', () => {
    const { keys } = openCredentials(directory);
    writeFileSync(credentialsFileOf(directory), `\uFEFF${JSON.stringify({ keys })}`);
    expect(openCredentials(directory).keys).toEqual(keys);
  });

  it.each([
    ['not JSON', '{"keys":['],
    ['empty', ''],
    ['null', 'null'],
    ['a list', '[]'],
    ['without keys', '{"keys":[]}'],
    ['keys that are no list', '{"keys":7}'],
    ['an empty key', '{"keys":[{"accessKeyId":"","secretAccessKey":""}]}'],
    ['a key without a secret', '{"keys":[{"accessKeyId":"A"}]}'],
    ['a null key', '{"keys":[null]}'],
    [
      'an account that is no id',
      '{"keys":[{"accessKeyId":"A","secretAccessKey":"B","accountId":"1"}]}',
    ],
    [
      'an account as a number',
      '{"keys":[{"accessKeyId":"A","secretAccessKey":"B","accountId":123456789012}]}',
    ],
  ])('refuses a file that is %s, and says what it must hold', (_, text) => {
    writeFileSync(join(directory, 'credentials.json'), text);
    expect(() => openCredentials(directory)).toThrow(InvalidCredentials);
    expect(() => openCredentials(directory)).toThrow(/credentials\.json must hold .*fix it/);
  });
});

describe('keysForAccounts', () => {
  it('makes a key for each account that has none, and keeps those that are there', () => {
    const file = credentialsFileOf(directory);
    const [own] = openCredentials(directory).keys;
    const [first, ofOne] = keysForAccounts(file, ['000000000001']);
    expect(first).toEqual(own);
    const keys = keysForAccounts(file, ['000000000001', '000000000002']);
    expect(keys.slice(0, 2)).toEqual([own, ofOne]);
    expect(keys.map(({ accountId }) => accountId)).toEqual([
      undefined,
      '000000000001',
      '000000000002',
    ]);
    expect(readCredentials(file).keys).toEqual(keys);
  });
});

describe('readCredentials', () => {
  it('makes no file of its own', () => {
    const file = credentialsFileOf(directory);
    expect(() => readCredentials(file)).toThrow(`there is no file of access keys at ${file}`);
  });

  it('reads a file whose mode is not its own to change', needs('linux'), () => {
    // No process may change the mode of this file, and it contains no keys.
    const mounted = '/proc/self/status';
    expect(() => readCredentials(mounted)).toThrow(InvalidCredentials);
  });
});
