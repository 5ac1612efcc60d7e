/**
 * Adds, changes or removes the passphrase of a repository. A change normally rewrites only the
 * manifest. Everything else converts the files in place, and can be interrupted and repeated:
 *
 *   manifest with the old and the new keys ─► each file is replaced ─► manifest with the new key
 *
 * The backup can be restored throughout, but no server writes to it.
 */

import { forEachLimited } from '../../base/concurrency/for-each-limited.ts';
import { BACKUP_COPIES_AT_ONCE_MAX } from '../../base/limits/backup.ts';
import { removeIfThere, writeWhole } from '../../host/files/disk.ts';
import type { ReplaceableObjects } from '../../substrate/objects/api.ts';
import { ifDamaged, RepositoryMismatch } from '../errors.ts';
import { listKeys } from './chains.ts';
import { FileCipher, type Keyring } from './cipher.ts';
import { DATA_PREFIXES, MANIFEST, MANIFEST_COPY, newId } from './layout.ts';
import { encodeManifest, type Manifest, newKeyring, withKeyring } from './manifest.ts';
import {
  checkRepository,
  type RepositoryDeps,
  type RepositoryKeys,
  readRepository,
} from './repository.ts';

export interface RekeyOptions extends RepositoryDeps {
  /** Undefined to remove the encryption. */
  readonly newPassphrase: string | undefined;
  /** Whether to replace the data key as well, because the old passphrase may have leaked. */
  readonly reencrypts: boolean;
  /** A local directory, outside the target. */
  readonly stagingDir: string;
  /** Called after each file, with the number of all files. */
  readonly onProgress?: (total: number) => void;
}

export interface RekeyResult {
  /** Whether running servers have to be restarted, as the files are now encrypted differently. */
  readonly isConverted: boolean;
  /** Files that could not be decrypted, and were left as they are. */
  readonly damaged: readonly string[];
}

/** Throws RepositoryMismatch. */
export async function rekey(
  store: ReplaceableObjects,
  options: RekeyOptions,
): Promise<RekeyResult> {
  const { newPassphrase, reencrypts, random } = options;
  const { manifest: found, keyring, passphrase } = await currentKeys(store, options);
  const manifest = found ?? { id: newId(random), keyId: newId(random) };
  const isRotation =
    keyring?.acceptsPlain === false && !manifest.isRekeying && !reencrypts && newPassphrase;
  if (isRotation) {
    await writeManifest(store, { manifest, keyring, passphrase: newPassphrase }, options);
    return { isConverted: false, damaged: [] };
  }
  const transitionPassphrase = newPassphrase ?? passphrase;
  if (transitionPassphrase === undefined) return { isConverted: false, damaged: [] };
  const isResumed = manifest.isRekeying && !reencrypts && !newPassphrase === !keyring?.dataKey;
  const transition = isResumed && keyring ? keyring : transitionFrom(keyring, options);
  const started: Manifest = { ...manifest, keyId: newId(random), isRekeying: true };
  const during = { manifest: started, keyring: transition, passphrase: transitionPassphrase };
  await writeManifest(store, during, options);
  const damaged = await convertFiles(store, new FileCipher(transition, options), options);
  const finished = { ...started, isRekeying: undefined, encryption: undefined };
  const final = { ...transition, previousKeys: [], acceptsPlain: false };
  await writeManifest(
    store,
    { manifest: finished, keyring: final, passphrase: newPassphrase },
    options,
  );
  return { isConverted: true, damaged };
}

/** After an interrupted or a completed run, the new passphrase is already the right one. */
async function currentKeys(
  store: ReplaceableObjects,
  options: RekeyOptions,
): Promise<RepositoryKeys & Pick<RepositoryDeps, 'passphrase'>> {
  const open = async (passphrase: string | undefined) => {
    const { manifest, keyring } = await readRepository(store, { ...options, passphrase });
    return { manifest, keyring, passphrase };
  };
  const keys = await open(options.passphrase).catch(async (error: unknown) => {
    if (!(error instanceof RepositoryMismatch)) throw error;
    return await open(options.newPassphrase).catch(() => Promise.reject(error));
  });
  // A reader of format version 1 does not notice that it lacks a passphrase.
  if (keys.manifest === undefined) {
    await checkRepository(store, { ...options, passphrase: keys.passphrase, writer: undefined });
  }
  return keys;
}

function transitionFrom(keyring: Keyring | undefined, options: RekeyOptions): Keyring {
  const { dataKey, previousKeys = [], acceptsPlain = true } = keyring ?? {};
  const isRemoval = options.newPassphrase === undefined;
  return {
    dataKey: isRemoval ? undefined : newKeyring(options.random).dataKey,
    previousKeys: dataKey === undefined ? previousKeys : [dataKey, ...previousKeys],
    acceptsPlain: acceptsPlain || isRemoval,
    isDerived: false,
  };
}

/** Readers prefer the main copy, so writing that one last commits the change. */
async function writeManifest(
  store: ReplaceableObjects,
  keys: { manifest: Manifest; keyring: Keyring; passphrase: string | undefined },
  { disk, random, stagingDir }: RekeyOptions,
): Promise<void> {
  const { keyring, passphrase } = keys;
  const manifest =
    passphrase === undefined
      ? keys.manifest
      : await withKeyring(keys.manifest, { keyring, passphrase }, random);
  for (const key of [MANIFEST_COPY, MANIFEST]) {
    const path = `${stagingDir}/${newId(random)}`;
    await writeWhole(disk, path, encodeManifest(manifest));
    await store.replaceFile(key, path);
  }
}

/** Returns the keys of the damaged files. */
async function convertFiles(
  store: ReplaceableObjects,
  cipher: FileCipher,
  { disk, random, stagingDir, onProgress }: RekeyOptions,
): Promise<readonly string[]> {
  const keys = (await Promise.all(DATA_PREFIXES.map((prefix) => listKeys(store, prefix)))).flat();
  const damaged: string[] = [];
  const convert = async (key: string): Promise<void> => {
    const path = `${stagingDir}/${newId(random)}`;
    if (await store.getFile(key, path)) {
      const isCurrent = await cipher.decryptFile(key, path).catch(ifDamaged);
      if (isCurrent === undefined) damaged.push(key);
      if (isCurrent === false) {
        await cipher.encryptFile(key, path);
        await store.replaceFile(key, path);
      }
    }
    await removeIfThere(disk, path);
    onProgress?.(keys.length);
  };
  await forEachLimited(keys, BACKUP_COPIES_AT_ONCE_MAX, convert);
  return damaged;
}
