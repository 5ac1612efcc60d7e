/**
 * The manifest, which gives a backup repository its identity and holds its keys. It is stored
 * twice, unencrypted, because an encrypted backup is lost without it:
 *
 *   { "tessera": "backup-repository", "v": 2, "id": …, "database": …, "keyId": …,
 *     "encryption": { "kdf": "scrypt", "cost": 32768, "salt": …, "keyring": … }, "crc32": … }
 *
 * Files are encrypted with a random data key. The keyring that contains it is encrypted with a key
 * derived from the passphrase and the salt, so changing the passphrase rewrites only the manifest.
 * The keyring's authentication tag serves as the key check value.
 *
 * Repositories of format version 1 have no manifest, and derive the data key from the passphrase.
 */
import { scrypt } from 'node:crypto';
import { crc32 } from 'node:zlib';
import { BACKUP_KEY_COST_MAX, BACKUP_MANIFEST_BYTES_MAX } from '../../base/limits/backup.ts';
import type { Random } from '../../host/random.ts';
import type { StoredObjects } from '../../substrate/objects/api.ts';
import { BackupDamaged, RepositoryMismatch } from '../errors.ts';
import { listKeys } from './chains.ts';
import { decrypt, encrypt, KEY_BYTES, type Keyring } from './cipher.ts';
import { aCount, aString, objectWith, optional } from './json-shape.ts';
import { MANIFEST, MANIFEST_COPY, MANIFEST_PREFIX } from './layout.ts';

// @format backup-manifest
export interface Manifest {
  /** Differs whenever a repository is created, even for the same database at the same location. */
  readonly id: string;
  /** The database that the repository belongs to. Absent if that did not have an id yet. */
  readonly database?: string | undefined;
  /** Changes whenever the files are encrypted differently, but not with the passphrase alone. */
  readonly keyId: string;
  /** Present until `tessera backup rekey` has converted all files. */
  readonly isRekeying?: true | undefined;
  readonly encryption?: Encryption | undefined;
}

interface Encryption {
  readonly kdf: 'scrypt';
  readonly cost: number;
  /** This and the keyring are in Base64. */
  readonly salt: string;
  readonly keyring: string;
}

// @format backup-keyring
interface StoredKeyring {
  readonly dataKey?: string | undefined;
  readonly previousKeys: readonly string[];
  readonly acceptsPlain: boolean;
  readonly isDerived: boolean;
}

const FIELDS = objectWith({
  id: aString,
  database: optional(aString),
  keyId: aString,
  encryption: optional(objectWith({ cost: aCount, salt: aString, keyring: aString })),
});

const KIND = 'backup-repository';
const VERSION = 2;
const SALT_BYTES = 16;
/** Deriving a key at this cost takes 32 MB of memory and about a tenth of a second. */
const COST = 2 ** 15;
const SCRYPT_BYTES_PER_COST = 1024;
const VERSION_1_SALT = 'tessera: files of a backup';
const VERSION_1_COST = 2 ** 14;

export function encodeManifest(manifest: Manifest): Uint8Array {
  const { id, database, keyId, isRekeying, encryption } = manifest;
  const fields = { tessera: KIND, v: VERSION, id, database, keyId, isRekeying, encryption };
  const checked = { ...fields, crc32: crc32(JSON.stringify(fields)) };
  return Buffer.from(`${JSON.stringify(checked, undefined, 2)}\n`);
}

/** Returns undefined if the bytes are damaged. Throws BackupDamaged for a newer format. */
export function decodeManifest(bytes: Uint8Array): Manifest | undefined {
  if (bytes.length > BACKUP_MANIFEST_BYTES_MAX) return undefined;
  let fields: Manifest & { readonly tessera: string; readonly v: number };
  try {
    const { crc32: checksum, ...rest } = JSON.parse(Buffer.from(bytes).toString());
    if (rest.tessera !== KIND || checksum !== crc32(JSON.stringify(rest))) return undefined;
    fields = rest;
  } catch {
    return undefined;
  }
  if (!aCount(fields.v)) return undefined;
  if (fields.v === VERSION) return FIELDS(fields) ? fields : undefined;
  throw new BackupDamaged(
    `the backup has format version ${fields.v}, but this release reads only up to ${VERSION}`,
  );
}

/** Resolves with undefined if there is none. Throws BackupDamaged if both copies are damaged. */
export async function readManifest(objects: StoredObjects): Promise<Manifest | undefined> {
  const listed = await listKeys(objects, MANIFEST_PREFIX);
  const present = [MANIFEST, MANIFEST_COPY].filter((key) => listed.includes(key));
  for (const key of present) {
    const bytes = await objects.get(key);
    const manifest = bytes && decodeManifest(bytes);
    if (manifest !== undefined) return manifest;
  }
  if (present.length === 0) return undefined;
  throw new BackupDamaged(`${MANIFEST} is damaged, and there is no intact copy of it`);
}

/** Returns the manifest with a keyring that this passphrase unlocks. */
export async function withKeyring(
  manifest: Manifest,
  { keyring, passphrase }: { readonly keyring: Keyring; readonly passphrase: string },
  random: Random,
): Promise<Manifest> {
  const salt = Buffer.from(random.bytes(SALT_BYTES));
  const stored: StoredKeyring = {
    dataKey: keyring.dataKey?.toString('base64'),
    previousKeys: keyring.previousKeys.map((key) => key.toString('base64')),
    acceptsPlain: keyring.acceptsPlain,
    isDerived: keyring.isDerived,
  };
  const key = await deriveKey(passphrase, salt, COST);
  const wrapped = encrypt(key, keyringName(manifest), Buffer.from(JSON.stringify(stored)), random);
  const encoded = { salt: salt.toString('base64'), keyring: wrapped.toString('base64') };
  return { ...manifest, encryption: { kdf: 'scrypt', cost: COST, ...encoded } };
}

/**
 * Resolves with undefined for an unencrypted repository. Throws RepositoryMismatch unless the
 * passphrase, or its absence, is right.
 */
export async function unlock(
  manifest: Manifest,
  passphrase: string | undefined,
): Promise<Keyring | undefined> {
  const { encryption } = manifest;
  if (encryption === undefined) {
    if (passphrase === undefined) return undefined;
    throw notEncrypted();
  }
  if (passphrase === undefined) throw passphraseNeeded();
  if (!isValidCost(encryption.cost)) throw new BackupDamaged(`${MANIFEST} has an invalid cost`);
  const key = await deriveKey(passphrase, Buffer.from(encryption.salt, 'base64'), encryption.cost);
  const json = decrypt(key, keyringName(manifest), Buffer.from(encryption.keyring, 'base64'));
  if (json === undefined) throw wrongPassphrase();
  const stored = JSON.parse(json.toString()) as StoredKeyring;
  return {
    dataKey: stored.dataKey === undefined ? undefined : Buffer.from(stored.dataKey, 'base64'),
    previousKeys: stored.previousKeys.map((each) => Buffer.from(each, 'base64')),
    acceptsPlain: stored.acceptsPlain,
    isDerived: stored.isDerived,
  };
}

export function newKeyring(random: Random): Keyring {
  const dataKey = Buffer.from(random.bytes(KEY_BYTES));
  return { dataKey, previousKeys: [], acceptsPlain: false, isDerived: false };
}

/** Version 0.3.0 let a passphrase be added at any time, so older files may be unencrypted. */
export async function version1Keyring(passphrase: string): Promise<Keyring & { dataKey: Buffer }> {
  const dataKey = await deriveKey(passphrase, VERSION_1_SALT, VERSION_1_COST);
  return { dataKey, previousKeys: [], acceptsPlain: true, isDerived: true };
}

export function notEncrypted(): RepositoryMismatch {
  return new RepositoryMismatch(
    'the backup is not encrypted, but TESSERA_BACKUP_KEY is set; unset it, or encrypt the backup ' +
      'with tessera backup rekey',
  );
}

export function passphraseNeeded(): RepositoryMismatch {
  return new RepositoryMismatch(
    'the backup is encrypted; set TESSERA_BACKUP_KEY to its passphrase',
  );
}

export function wrongPassphrase(): RepositoryMismatch {
  return new RepositoryMismatch(
    'TESSERA_BACKUP_KEY is not the passphrase of the backup; to change the passphrase, run ' +
      'tessera backup rekey with the current one',
  );
}

/** The keyring is bound to the fields that say whose it is. */
function keyringName({ database = '', keyId }: Manifest): string {
  return `keyring/${database}/${keyId}`;
}

/** scrypt requires a power of two. */
function isValidCost(cost: number): boolean {
  return cost >= 4 && cost <= BACKUP_KEY_COST_MAX && (cost & (cost - 1)) === 0;
}

function deriveKey(passphrase: string, salt: Buffer | string, cost: number): Promise<Buffer> {
  const options = { cost, maxmem: 2 * SCRYPT_BYTES_PER_COST * cost };
  return new Promise((resolve, reject) => {
    scrypt(passphrase, salt, KEY_BYTES, options, (error, key) =>
      error === null ? resolve(key) : reject(error),
    );
  });
}
