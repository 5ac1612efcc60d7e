/**
 * The access keys that a server accepts, stored in its data directory or in a shared file:
 *
 *   credentials.json   { "keys": [ { "accessKeyId": "TSRA…", "secretAccessKey": "…" } ] }
 *
 * A key may name its account ("accountId": "123456789012"); keys without one belong to the default
 * account (`--account-id`). The first start generates one key, and operators may add more. Only the
 * owner can read the file: mode 0600 is restored at each start.
 *
 * The file of several cells also has "cellSecrets", a list of texts (cells/cell-secrets.ts).
 */
import { randomBytes } from 'node:crypto';
import { chmodSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFile } from './files/replace-file.ts';

/** The ids of all keys of users begin with it. */
export const GENERATED_KEY_PREFIX = 'TSRA';

export interface AccessKey {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  /** The twelve digits of the key's account; absent for the server's own account. */
  readonly accountId?: string;
}

export interface Credentials {
  readonly keys: readonly AccessKey[];
  readonly cellSecrets?: readonly string[] | undefined;
  /** Undefined for keys that are only in memory. */
  readonly file: string | undefined;
}

/** Thrown when the file is not valid. The message says what it has to contain. */
export class InvalidCredentials extends Error {
  override readonly name = 'InvalidCredentials';
}

const FILE_NAME = 'credentials.json';
const OWNER_ONLY = 0o600;
const CELL_SECRET_CHARS_MIN = 16;
const ACCOUNT_ID = /^\d{12}$/;

export function credentialsFileOf(dataDir: string): string {
  return join(dataDir, FILE_NAME);
}

/**
 * Reads the keys in a data directory, and generates the first one if there is none. Throws
 * InvalidCredentials.
 */
export function openCredentials(dataDir: string): Credentials {
  const file = credentialsFileOf(dataDir);
  if (existsSync(file)) return readCredentials(file);
  const keys = [newAccessKey()];
  writeCredentials(file, { keys });
  return { keys, file };
}

/** Throws InvalidCredentials if the file is missing or not valid. */
export function readCredentials(file: string): Credentials {
  if (!existsSync(file)) {
    throw new InvalidCredentials(`there is no file of access keys at ${file}`);
  }
  restrictToOwner(file);
  return parseCredentials(readFileSync(file, 'utf8'), file);
}

/**
 * Makes the file readable only by its owner. This is not possible for a file that was mounted into
 * a container, which its provider has to protect.
 */
function restrictToOwner(file: string): void {
  try {
    chmodSync(file, OWNER_ONLY);
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    if (!['EPERM', 'EROFS'].includes(code)) throw error;
  }
}

/**
 * Reads the keys in the file of several cells, after creating one for each account that has none.
 * The file also gets a secret for the cells.
 */
export function keysForAccounts(file: string, accounts: readonly string[]): readonly AccessKey[] {
  const existing = existsSync(file) ? readCredentials(file) : { keys: [], cellSecrets: undefined };
  const without = accounts.filter((id) => !existing.keys.some(({ accountId }) => accountId === id));
  if (without.length === 0 && existing.cellSecrets !== undefined) return existing.keys;
  const keys = [
    ...existing.keys,
    ...without.map((accountId) => ({ ...newAccessKey(), accountId })),
  ];
  writeCredentials(file, { keys, cellSecrets: existing.cellSecrets ?? [newSecret()] });
  return keys;
}

/** A key for a server that stores nothing. */
export function temporaryCredentials(): Credentials {
  return { keys: [newAccessKey()], file: undefined };
}

function writeCredentials(file: string, contents: Omit<Credentials, 'file'>): void {
  replaceFile(file, `${JSON.stringify(contents, null, 2)}\n`, OWNER_ONLY);
}

export function newAccessKey(): AccessKey {
  const id = randomBytes(10).toString('hex').toUpperCase().slice(0, 16);
  return {
    accessKeyId: GENERATED_KEY_PREFIX + id,
    secretAccessKey: newSecret(),
  };
}

function newSecret(): string {
  return randomBytes(30).toString('base64url');
}

/** Throws InvalidCredentials. */
export function parseCredentials(text: string, file: string): Credentials {
  const { keys, cellSecrets } = fieldsIn(text);
  if (!Array.isArray(keys) || keys.length === 0 || !keys.every(isAccessKey)) {
    throw new InvalidCredentials(
      `${file} must hold {"keys": [{"accessKeyId": "…", "secretAccessKey": "…"}, …]}, an ` +
        '"accountId" being 12 digits; fix it, or remove it to generate a new key',
    );
  }
  if (cellSecrets === undefined) return { keys, file };
  if (!Array.isArray(cellSecrets) || cellSecrets.length === 0 || !cellSecrets.every(isCellSecret)) {
    throw new InvalidCredentials(
      `"cellSecrets" in ${file} must be a list of texts, each of at least ${CELL_SECRET_CHARS_MIN} characters`,
    );
  }
  return { keys, cellSecrets, file };
}

function isCellSecret(secret: unknown): secret is string {
  return typeof secret === 'string' && secret.length >= CELL_SECRET_CHARS_MIN;
}

/**
 * Returns no fields if the text is malformed. Strips the byte-order mark that Windows editors add
 * and JSON.parse() rejects.
 */
function fieldsIn(text: string): { readonly keys?: unknown; readonly cellSecrets?: unknown } {
  try {
    return JSON.parse(text.replace(/^\uFEFF/, '')) ?? {};
  } catch {
    return {};
  }
}

function isAccessKey(key: unknown): key is AccessKey {
  const { accessKeyId, secretAccessKey, accountId } = (key ?? {}) as Partial<AccessKey>;
  const hasAccount =
    accountId === undefined || (typeof accountId === 'string' && ACCOUNT_ID.test(accountId));
  return isText(accessKeyId) && isText(secretAccessKey) && hasAccount;
}

function isText(value: unknown): boolean {
  return typeof value === 'string' && value !== '';
}
