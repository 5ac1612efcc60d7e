/**
 * Encrypts the secrets of users' access keys. Verifying a signature requires the secret itself, so
 * it cannot be stored as a hash like a password.
 *
 *   key of credentials.json ──HKDF-SHA256──► key ──AES-256-GCM──► base64(nonce, text, tag)
 *
 * Each secret is encrypted under several keys from credentials.json, so it survives the removal of
 * one. The access key id is authenticated as associated data, so a ciphertext cannot be moved to
 * another key.
 */
import { createCipheriv, createDecipheriv, hkdfSync } from 'node:crypto';
import { SEALS_MAX } from '../base/limits/access.ts';
import type { SealedSecret } from '../catalog/api.ts';
import type { AccessKey } from '../host/credentials.ts';
import type { Random } from '../host/random.ts';

const CIPHER = 'aes-256-gcm';
const KEY_BYTES = 32;
const NONCE_BYTES = 12;
const TAG_BYTES = 16;
const PURPOSE = 'tessera: secrets of access keys';

/** An access key of a user, with its account. */
interface Sealable {
  readonly id: string;
  readonly accountId: string;
  readonly secret: string;
}

export interface SecretBoxOptions {
  /** The keys of credentials.json. */
  readonly keys: readonly AccessKey[];
  /** The default account for keys that specify none. */
  readonly accountId: string;
  readonly random: Random;
}

export class SecretBox {
  readonly #options: SecretBoxOptions;
  readonly #keys: ReadonlyMap<string, AccessKey>;
  readonly #derived = new Map<string, Buffer>();

  constructor(options: SecretBoxOptions) {
    this.#options = options;
    this.#keys = new Map(options.keys.map((key) => [key.accessKeyId, key]));
  }

  /** Encrypts the secret under each current key that `present` does not cover yet. */
  seal(
    { id, accountId, secret }: Sealable,
    present: readonly SealedSecret[] = [],
  ): readonly SealedSecret[] {
    const sealers = this.#sealers(accountId);
    const missing = sealers.filter((by) => !present.some((sealed) => sealed.by === by));
    return [...present, ...missing.map((by) => ({ by, text: this.#encrypted(by, id, secret) }))];
  }

  /** Returns undefined if no remaining key can decrypt it. */
  open(id: string, sealed: readonly SealedSecret[]): string | undefined {
    for (const { by, text } of sealed) {
      const secret = this.#keys.has(by) ? this.#decrypted(by, id, text) : undefined;
      if (secret !== undefined) return secret;
    }
    return undefined;
  }

  /** Prefers keys of the same account, then later keys, which are newer and will last longer. */
  #sealers(accountId: string): readonly string[] {
    const { keys, accountId: own } = this.#options;
    const isOf = (key: AccessKey): boolean => (key.accountId ?? own) === accountId;
    const sorted = [...keys.filter((key) => !isOf(key)), ...keys.filter(isOf)];
    return sorted.slice(-SEALS_MAX).map(({ accessKeyId }) => accessKeyId);
  }

  #encrypted(by: string, id: string, secret: string): string {
    const nonce = this.#options.random.bytes(NONCE_BYTES);
    const cipher = createCipheriv(CIPHER, this.#keyOf(by), nonce).setAAD(Buffer.from(id));
    const text = Buffer.concat([cipher.update(secret, 'utf8'), cipher.final()]);
    return Buffer.concat([nonce, text, cipher.getAuthTag()]).toString('base64');
  }

  /** Returns undefined if the encrypting key's secret has changed since. */
  #decrypted(by: string, id: string, sealed: string): string | undefined {
    const bytes = Buffer.from(sealed, 'base64');
    const nonce = bytes.subarray(0, NONCE_BYTES);
    const text = bytes.subarray(NONCE_BYTES, -TAG_BYTES);
    const decipher = createDecipheriv(CIPHER, this.#keyOf(by), nonce, { authTagLength: TAG_BYTES });
    decipher.setAAD(Buffer.from(id)).setAuthTag(bytes.subarray(-TAG_BYTES));
    const opened = decipher.update(text, undefined, 'utf8');
    try {
      return opened + decipher.final('utf8');
    } catch {
      return undefined;
    }
  }

  #keyOf(by: string): Buffer {
    const cached = this.#derived.get(by);
    if (cached !== undefined) return cached;
    const secret = this.#keys.get(by)?.secretAccessKey ?? '';
    const derived = Buffer.from(hkdfSync('sha256', secret, by, PURPOSE, KEY_BYTES));
    this.#derived.set(by, derived);
    return derived;
  }
}
