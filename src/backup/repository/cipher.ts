/**
 * Encrypts and decrypts the files of a backup. Their names are not hidden, but are authenticated,
 * so that a file cannot be passed off as another one.
 *
 *   offset size  field
 *        0    8  "TSRAENC1"
 *        8   12  nonce, random for each file
 *       20    n  AES-256-GCM of the contents, with the file's name as associated data
 *     20+n   16  authentication tag
 */
import { createCipheriv, createDecipheriv } from 'node:crypto';
import { createWhole, type Disk, type DiskFile, removeIfThere } from '../../host/files/disk.ts';
import type { Random } from '../../host/random.ts';
import { BackupDamaged } from '../errors.ts';
import { BUCKET_FILES } from './layout.ts';

/** The keys of an encrypted repository. */
export interface Keyring {
  /** Encrypts new files. It is undefined while the encryption is being removed. */
  readonly dataKey: Buffer | undefined;
  /** Keys of files that a running `tessera backup rekey` has not converted yet. */
  readonly previousKeys: readonly Buffer[];
  /** Whether the repository may contain unencrypted files, which are rejected otherwise. */
  readonly acceptsPlain: boolean;
  /** Whether the data key is derived from a passphrase, as in version 0.3.0, and not random. */
  readonly isDerived: boolean;
}

export const KEY_BYTES = 32;

const ALGORITHM = 'aes-256-gcm';
const MAGIC = Buffer.from('TSRAENC1');
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const HEADER_BYTES = MAGIC.length + NONCE_BYTES;
const CHUNK_BYTES = 1024 * 1024;

export function isEncrypted(bytes: Uint8Array): boolean {
  return MAGIC.equals(bytes.subarray(0, MAGIC.length));
}

export function encrypt(key: Buffer, name: string, body: Uint8Array, random: Random): Buffer {
  const { header, cipher } = newCipher(key, name, random);
  return Buffer.concat([header, cipher.update(body), cipher.final(), cipher.getAuthTag()]);
}

/** Returns undefined if the key or the name is wrong, or the bytes have been changed. */
export function decrypt(key: Buffer, name: string, bytes: Uint8Array): Buffer | undefined {
  const end = bytes.length - TAG_BYTES;
  if (!isEncrypted(bytes) || end < HEADER_BYTES) return undefined;
  const decipher = newDecipher(key, name, bytes.subarray(0, HEADER_BYTES), bytes.subarray(end));
  const body = decipher.update(bytes.subarray(HEADER_BYTES, end));
  return isAuthentic(decipher) ? body : undefined;
}

/** Applies a keyring to buffers, and in place to local files. */
export class FileCipher {
  /** The number of unencrypted files that have been accepted. */
  plainFiles = 0;
  readonly #keyring: Keyring;
  readonly #keys: readonly Buffer[];
  readonly #disk: Disk;
  readonly #random: Random;

  constructor(keyring: Keyring, deps: { readonly disk: Disk; readonly random: Random }) {
    const { dataKey, previousKeys } = keyring;
    this.#keyring = keyring;
    this.#keys = dataKey === undefined ? previousKeys : [dataKey, ...previousKeys];
    this.#disk = deps.disk;
    this.#random = deps.random;
  }

  encrypt(name: string, body: Uint8Array): Uint8Array {
    const { dataKey } = this.#keyring;
    return dataKey === undefined ? body : encrypt(dataKey, name, body, this.#random);
  }

  /** Throws BackupDamaged. */
  decrypt(name: string, bytes: Uint8Array): Uint8Array {
    for (const key of this.#keys) {
      const body = decrypt(key, name, bytes);
      if (body !== undefined) return body;
    }
    this.#acceptAsPlain(name, bytes);
    return bytes;
  }

  async encryptFile(name: string, path: string): Promise<void> {
    const { dataKey } = this.#keyring;
    if (dataKey === undefined) return;
    await this.#rewrite(path, async (from, to) => {
      const { header, cipher } = newCipher(dataKey, name, this.#random);
      const size = await from.size();
      await to.write([header], 0);
      for await (const { chunk, offset } of chunksOf(from, 0, size)) {
        await to.write([cipher.update(chunk)], HEADER_BYTES + offset);
      }
      await to.write([cipher.final(), cipher.getAuthTag()], HEADER_BYTES + size);
      return true;
    });
  }

  /**
   * Resolves with whether the file was already in the form in which new files are stored. Throws
   * BackupDamaged.
   */
  async decryptFile(name: string, path: string): Promise<boolean> {
    const header = new Uint8Array(HEADER_BYTES);
    const file = await this.#disk.open(path, 'read');
    await file.read(header, 0).finally(() => file.close());
    for (const key of isEncrypted(header) ? this.#keys : []) {
      const isDecrypted = await this.#rewrite(path, async (from, to) => {
        const end = (await from.size()) - TAG_BYTES;
        if (end < HEADER_BYTES) return false;
        const tag = new Uint8Array(TAG_BYTES);
        await from.read(tag, end);
        const decipher = newDecipher(key, name, header, tag);
        for await (const { chunk, offset } of chunksOf(from, HEADER_BYTES, end)) {
          await to.write([decipher.update(chunk)], offset);
        }
        return isAuthentic(decipher);
      });
      if (isDecrypted) return key === this.#keyring.dataKey;
    }
    this.#acceptAsPlain(name, header);
    return this.#keyring.dataKey === undefined;
  }

  /** Throws BackupDamaged unless a file that no key decrypts may be taken as it is. */
  #acceptAsPlain(name: string, start: Uint8Array): void {
    const { acceptsPlain } = this.#keyring;
    // A user's file may start with any bytes. Its checksum is verified after it is read.
    if (isEncrypted(start) && !(acceptsPlain && name.startsWith(BUCKET_FILES))) {
      throw new BackupDamaged(`${name} is damaged, or was encrypted with another key`);
    }
    if (!acceptsPlain) {
      throw new BackupDamaged(
        `${name} is not encrypted, although the backup is; it is not trusted`,
      );
    }
    this.plainFiles += 1;
  }

  /** Replaces the file by what `write` makes of it, unless that resolves with false. */
  async #rewrite(
    path: string,
    write: (from: DiskFile, to: DiskFile) => Promise<boolean>,
  ): Promise<boolean> {
    const temporary = `${path}.new`;
    await removeIfThere(this.#disk, temporary);
    const from = await this.#disk.open(path, 'read');
    const isWritten = await createWhole(this.#disk, temporary, (to) => write(from, to)).finally(
      () => from.close(),
    );
    if (isWritten) await this.#disk.rename(temporary, path);
    else await this.#disk.remove(temporary);
    return isWritten;
  }
}

function newCipher(key: Buffer, name: string, random: Random) {
  const nonce = random.bytes(NONCE_BYTES);
  const cipher = createCipheriv(ALGORITHM, key, nonce);
  cipher.setAAD(Buffer.from(name));
  return { header: Buffer.concat([MAGIC, nonce]), cipher };
}

function newDecipher(key: Buffer, name: string, header: Uint8Array, tag: Uint8Array) {
  const nonce = header.subarray(MAGIC.length);
  const decipher = createDecipheriv(ALGORITHM, key, nonce, { authTagLength: TAG_BYTES });
  decipher.setAAD(Buffer.from(name));
  decipher.setAuthTag(tag);
  return decipher;
}

function isAuthentic(decipher: { final(): Buffer }): boolean {
  try {
    decipher.final();
    return true;
  } catch {
    return false;
  }
}

/** Reads a span of a file. The offsets are relative to its start. */
async function* chunksOf(file: DiskFile, start: number, end: number) {
  for (let at = start; at < end; at += CHUNK_BYTES) {
    const chunk = new Uint8Array(Math.min(CHUNK_BYTES, end - at));
    await file.read(chunk, at);
    yield { chunk, offset: at - start };
  }
}
