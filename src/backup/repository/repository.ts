/**
 * Opens a target as a backup repository: checks the passphrase, checks that the writer belongs to
 * it, and encrypts and decrypts its files. A target that has no manifest gets one from its first
 * writer. That also migrates a repository of format version 1, whose other files stay as they are.
 */
import type { Disk } from '../../host/files/disk.ts';
import type { Random } from '../../host/random.ts';
import type { Objects, PutOutcome } from '../../substrate/objects/api.ts';
import { BackupDamaged, RepositoryChanged, RepositoryMismatch } from '../errors.ts';
import { listChains, listKeys } from './chains.ts';
import { decrypt, FileCipher, isEncrypted, type Keyring } from './cipher.ts';
import type { Identity } from './identity.ts';
import {
  checkpointKey,
  MANIFEST,
  MANIFEST_COPY,
  newId,
  OBJECTS,
  TIMELINES,
  timelineOf,
} from './layout.ts';
import {
  decodeManifest,
  encodeManifest,
  type Manifest,
  newKeyring,
  notEncrypted,
  passphraseNeeded,
  readManifest,
  unlock,
  version1Keyring,
  withKeyring,
  wrongPassphrase,
} from './manifest.ts';
import type { BackupFiles, Target } from './target.ts';
import { listTimelines } from './timelines.ts';

export interface RepositoryDeps {
  /** Undefined for a backup that is not encrypted. */
  readonly passphrase: string | undefined;
  readonly disk: Disk;
  readonly random: Random;
}

/** A repository's manifest and keys. Both are undefined if the target is empty. */
export interface RepositoryKeys {
  readonly manifest: Manifest | undefined;
  readonly keyring: Keyring | undefined;
}

export interface RepositoryReader extends RepositoryKeys {
  readonly objects: BackupFiles;
  /** The number of unencrypted files that have been read from an encrypted repository. */
  readonly plainFiles: number;
}

export interface Repository extends RepositoryKeys {
  readonly manifest: Manifest;
  /** Storing a file throws RepositoryChanged if the manifest is no longer the same. */
  readonly objects: Objects;
  /** A directory for files that are about to be stored, or that have been fetched. */
  readonly stagingDir: string;
  /** Whether the target had objects of unknown origin, which may be encrypted differently. */
  readonly hasLeftovers: boolean;
  /** Throws RepositoryChanged if the manifest is no longer the same. */
  check(): Promise<void>;
}

export interface Writer {
  /** Undefined for an empty data directory, and for one that no current release has opened. */
  readonly identity: Identity | undefined;
  readonly hasData: boolean;
}

export interface OpenRepositoryOptions extends RepositoryDeps {
  /** Undefined for a command that only maintains an existing repository. */
  readonly writer: Writer | undefined;
  /** A local directory, outside the target. */
  readonly stagingDir: string;
  /** The keys from when this process last had the repository open, which survive a rotation. */
  readonly previous?: RepositoryKeys | undefined;
}

export async function isRepository(files: BackupFiles): Promise<boolean> {
  return (await readManifest(files)) !== undefined || (await listChains(files)).size > 0;
}

/** Opens a repository for reading, also while a server writes to it. */
export async function readRepository(
  files: BackupFiles,
  deps: RepositoryDeps,
): Promise<RepositoryReader> {
  const manifest = await readManifest(files);
  const keyring = await (manifest === undefined
    ? unlockVersion1(files, deps.passphrase, 'any checkpoint')
    : unlock(manifest, deps.passphrase));
  const cipher = keyring && new FileCipher(keyring, deps);
  return {
    manifest,
    keyring,
    objects: decrypting(files, cipher),
    get plainFiles() {
      return cipher?.plainFiles ?? 0;
    },
  };
}

/** Throws RepositoryMismatch if the writer must not use the repository. Changes nothing. */
export async function checkRepository(
  files: BackupFiles,
  options: Omit<OpenRepositoryOptions, 'stagingDir'>,
): Promise<RepositoryKeys> {
  const { passphrase, previous, writer } = options;
  const manifest = await readManifest(files);
  if (manifest?.isRekeying) {
    throw new RepositoryMismatch(
      'the backup is being re-encrypted; wait for tessera backup rekey to finish, or run it again',
    );
  }
  let keyring: Keyring | undefined;
  if (await areStillValid(files, manifest, previous)) keyring = previous?.keyring;
  else if (manifest !== undefined) keyring = await unlock(manifest, passphrase);
  else keyring = await unlockVersion1(files, passphrase, 'newest checkpoint');
  const objects = decrypting(files, keyring && new FileCipher(keyring, options));
  if (writer === undefined || (await mayWrite(objects, manifest, writer))) {
    return { manifest, keyring };
  }
  throw new RepositoryMismatch(
    writer.hasData
      ? 'the backup belongs to another database, and is left unchanged; give --backup another ' +
          'target, or restore this one with tessera backup restore'
      : 'the backup belongs to an existing database, but this one is empty; restore it with ' +
          'tessera backup restore or --restore-if-empty, or give --backup another target',
  );
}

/** Opens a repository for writing, and creates it if necessary. Throws RepositoryMismatch. */
export async function openRepository(
  target: Target,
  options: OpenRepositoryOptions,
): Promise<Repository> {
  const { objects: store } = target;
  const found = await checkRepository(store, options);
  const isEmpty = found.manifest === undefined && (await listChains(store)).size === 0;
  const keys = await withManifest(found, options);
  if (found.manifest === undefined) {
    const outcome = await store.putIfAbsent(MANIFEST, encodeManifest(keys.manifest));
    if (outcome === 'present') return await openRepository(target, options);
  }
  await repairManifest(store, keys.manifest);
  const { keyring } = keys;
  let { manifest } = keys;
  const check = async (): Promise<void> => {
    const bytes = await store.get(MANIFEST);
    const current = bytes && decodeManifest(bytes);
    if (current?.id !== manifest.id || current.keyId !== manifest.keyId) {
      throw new RepositoryChanged('the backup has been emptied, replaced or re-encrypted');
    }
    manifest = current;
  };
  const cipher = keyring && new FileCipher(keyring, options);
  return {
    get manifest() {
      return manifest;
    },
    keyring,
    objects: writing(store, cipher, check),
    // Unencrypted data must not touch the target's disk, not even in a temporary file.
    stagingDir: (cipher === undefined && target.stagingDir) || options.stagingDir,
    hasLeftovers: isEmpty && (await listKeys(store, OBJECTS)).length > 0,
    check,
  };
}

/** Keys stay valid after a new passphrase, and after the manifest has been deleted. */
async function areStillValid(
  files: BackupFiles,
  manifest: Manifest | undefined,
  previous: RepositoryKeys | undefined,
): Promise<boolean> {
  if (previous?.manifest === undefined) return false;
  if (manifest !== undefined) return manifest.keyId === previous.manifest.keyId;
  const [key] = await checkpointKeys(files);
  const bytes = key === undefined ? undefined : await files.get(key);
  if (key === undefined || bytes === undefined) return true;
  const dataKey = previous.keyring?.dataKey;
  return dataKey === undefined ? !isEncrypted(bytes) : decrypt(dataKey, key, bytes) !== undefined;
}

/** Returns the keys of all checkpoints, newest first. */
async function checkpointKeys(files: BackupFiles): Promise<readonly string[]> {
  const names = [...(await listChains(files)).values()].flat();
  return names.sort((a, b) => b.atMs - a.atMs).map(checkpointKey);
}

async function mayWrite(
  objects: BackupFiles,
  manifest: Manifest | undefined,
  { identity, hasData }: Writer,
): Promise<boolean> {
  if (identity !== undefined && identity.database === manifest?.database) return true;
  // Version 0.3.0 recorded no owner. A server that has written here before may continue.
  const own = [identity?.timeline, ...(identity?.ancestors ?? []).map(({ timeline }) => timeline)];
  const chains = [...(await listChains(objects)).keys()];
  if (chains.some((chain) => own.includes(timelineOf(chain)))) return true;
  if (manifest?.database !== undefined) return false;
  return (await listTimelines(objects)).every(({ origin, isSnapshot }) =>
    origin === undefined ? isSnapshot && hasData : origin.database === identity?.database,
  );
}

/**
 * Without a manifest, only the checkpoints show whether the passphrase is right. It may have been
 * changed over time: a reader may need any of the passphrases, but a writer needs the last one.
 */
async function unlockVersion1(
  files: BackupFiles,
  passphrase: string | undefined,
  mustOpen: 'any checkpoint' | 'newest checkpoint',
): Promise<Keyring | undefined> {
  const isReader = mustOpen === 'any checkpoint';
  if (passphrase === undefined && isReader) return undefined;
  const all = await checkpointKeys(files);
  if (all.length === 0) return undefined;
  const keyring = passphrase === undefined ? undefined : await version1Keyring(passphrase);
  let hasEncrypted = false;
  for (const key of isReader ? all : all.slice(0, 1)) {
    const bytes = await files.get(key);
    if (bytes === undefined || !isEncrypted(bytes)) continue;
    if (keyring !== undefined && decrypt(keyring.dataKey, key, bytes)) return keyring;
    hasEncrypted = true;
  }
  if (hasEncrypted && (await listKeys(files, TIMELINES)).length > 0) {
    throw new BackupDamaged(`${MANIFEST} is missing; the backup cannot be decrypted without it`);
  }
  if (keyring !== undefined) throw hasEncrypted ? wrongPassphrase() : notEncrypted();
  if (hasEncrypted) throw passphraseNeeded();
  return undefined;
}

/** Makes a manifest for a repository that has none. */
async function withManifest(
  found: RepositoryKeys,
  { writer, passphrase, previous, random }: OpenRepositoryOptions,
): Promise<RepositoryKeys & { readonly manifest: Manifest }> {
  if (found.manifest !== undefined) return { ...found, manifest: found.manifest };
  // A repository that is emptied under a running server keeps its latest passphrase.
  if (previous?.manifest !== undefined && found.keyring === previous.keyring) {
    return { ...found, manifest: { ...previous.manifest, id: newId(random) } };
  }
  const plain = { id: newId(random), database: writer?.identity?.database, keyId: newId(random) };
  if (passphrase === undefined) return { manifest: plain, keyring: undefined };
  const keyring = found.keyring ?? newKeyring(random);
  return { manifest: await withKeyring(plain, { keyring, passphrase }, random), keyring };
}

/** Rewrites a copy of the manifest that is missing or damaged. */
async function repairManifest(store: Objects, manifest: Manifest): Promise<void> {
  for (const key of [MANIFEST, MANIFEST_COPY]) {
    const bytes = await store.get(key);
    if (bytes !== undefined && decodeManifest(bytes) !== undefined) continue;
    if (bytes !== undefined) await store.delete(key);
    await store.putIfAbsent(key, encodeManifest(manifest));
  }
}

function decrypting(files: BackupFiles, cipher: FileCipher | undefined): BackupFiles {
  return {
    async get(key) {
      const bytes = await files.get(key);
      return bytes && (cipher?.decrypt(key, bytes) ?? bytes);
    },
    async getFile(key, path) {
      const isFound = await files.getFile(key, path);
      if (isFound) await cipher?.decryptFile(key, path);
      return isFound;
    },
    list: (prefix) => files.list(prefix),
    bytesOf: (prefix) => files.bytesOf(prefix),
  };
}

/**
 * Checks the manifest before and after each upload. `tessera backup rekey` changes the manifest
 * before it lists the files, so it converts every file that has passed the second check.
 */
function writing(
  store: Objects,
  cipher: FileCipher | undefined,
  check: () => Promise<void>,
): Objects {
  async function checked<T extends PutOutcome | undefined>(key: string, put: () => Promise<T>) {
    await check();
    const outcome = await put();
    await check().catch(async (error: unknown) => {
      if (error instanceof RepositoryChanged && outcome === 'stored') await store.delete(key);
      throw error;
    });
    return outcome;
  }
  return {
    ...decrypting(store, cipher),
    putIfAbsent: (key, body) =>
      checked(key, () => store.putIfAbsent(key, cipher?.encrypt(key, body) ?? body)),
    async putFileIfAbsent(key, path) {
      await cipher?.encryptFile(key, path);
      return await checked(key, () => store.putFileIfAbsent(key, path));
    },
    async copyIfAbsent(key, source, sourceKey) {
      if (cipher !== undefined || store.copyIfAbsent === undefined) return undefined;
      return await checked(key, async () => store.copyIfAbsent?.(key, source, sourceKey));
    },
    delete: (key) => store.delete(key),
    localPath: () => undefined,
  };
}
