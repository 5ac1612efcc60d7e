/**
 * The sign-in state. The access key is stored in the browser: for the lifetime of the tab, or until
 * sign-out if the user chooses to be remembered.
 *
 *   #sign-in=<access key id>:<secret>:<region>    the link that a server prints when it starts
 */
import { effect, signal } from '@preact/signals';
import {
  accessKey,
  call,
  isDenied,
  isKeyError,
  isKeyRejected,
  isReachable,
} from './server/request.ts';
import { reloadSchema } from './server/schema.ts';
import type { AccessKey } from './server/sign.ts';
import { keep, kept } from './storage.ts';

export type SessionState = 'opening' | 'signed-out' | 'signed-in';

export const session = signal<SessionState>('opening');
effect(() => {
  if (!isKeyRejected.value) return;
  session.value = 'opening';
  void openSession();
});

/** A placeholder key for servers without authentication, which accept any key. */
const ANY_KEY: AccessKey = { id: 'any', secret: 'any', region: 'us-east-1' };
const RETRY_MS = 2000;
const LINK = /^#sign-in=([^:]+):([^:]+):([^:]+)$/;

/** Signs in with the key in the link, or else the stored key. Retries until the server responds. */
export async function openSession(): Promise<void> {
  const linked = keyInLink(location.hash);
  // Remove the secret from the URL, which users copy and browsers keep in their history.
  if (linked) history.replaceState(null, '', location.pathname + location.search);
  const keys = [linked, kept<AccessKey>('key'), ANY_KEY];
  try {
    for (const key of keys) if (key && (await signIn(key, { isKept: key === linked }))) return;
    session.value = 'signed-out';
  } catch {
    isReachable.value = false;
    if (linked) keep('key', linked);
    setTimeout(openSession, RETRY_MS);
  }
}

function keyInLink(hash: string): AccessKey | undefined {
  const [, id, secret, region] = LINK.exec(hash) ?? [];
  if (id === undefined || secret === undefined || region === undefined) return undefined;
  return {
    id: decodeURIComponent(id),
    secret: decodeURIComponent(secret),
    region: decodeURIComponent(region),
  };
}

/** Returns whether the server accepts the key. Throws NoResponse if the server is unreachable. */
export async function signIn(
  key: AccessKey,
  { isKept }: { readonly isKept: boolean },
): Promise<boolean> {
  try {
    await call('ListDatabases', { MaxResults: 1 }, { key });
  } catch (error) {
    if (isKeyError(error)) return false;
    // A user who may not list databases may still query some of their tables.
    if (!isDenied(error)) throw error;
  }
  accessKey.value = key;
  isKeyRejected.value = false;
  if (key !== ANY_KEY) keep('key', key, isKept);
  // The first page depends on whether there is a database.
  await reloadSchema();
  session.value = 'signed-in';
  return true;
}

/** Signs out and reloads the page, so that the next user cannot see the current results. */
export function signOut(): void {
  keep('key', undefined);
  location.reload();
}
