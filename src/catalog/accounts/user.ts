/**
 * The catalog entries of users, in their stored format. `access` interprets their permissions and
 * decrypts their secrets. Times are milliseconds since the epoch.
 */
import type { Tag } from '../tables/entries.ts';

/** The secret of an access key, encrypted under a key of credentials.json. */
export interface SealedSecret {
  /** ID of the access key whose secret decrypts this one. */
  readonly by: string;
  readonly text: string;
}

export interface UserKey {
  readonly id: string;
  readonly isActive: boolean;
  readonly createdMs: number;
  /** The same secret, encrypted under several keys. */
  readonly secrets: readonly SealedSecret[];
}

export interface UserPolicy {
  readonly name: string;
  /** The policy document exactly as submitted. */
  readonly document: string;
}

/** A managed policy of the account, which can be attached to several users. */
export interface SharedPolicy {
  /** Never reused, even for a new policy with the same name. */
  readonly id: string;
  readonly name: string;
  readonly path: string;
  readonly description: string;
  readonly createdMs: number;
  readonly tags: readonly Tag[];
  /** Oldest first. */
  readonly versions: readonly PolicyVersion[];
  /** The ID of the default version. */
  readonly inUse: string;
}

export interface PolicyVersion {
  readonly id: string;
  readonly createdMs: number;
  readonly document: string;
}

export interface UserEntry {
  /** Never reused, even for a new user with the same name. */
  readonly id: string;
  readonly name: string;
  /** Begins and ends with a slash, and has no meaning here. */
  readonly path: string;
  readonly createdMs: number;
  readonly tags: readonly Tag[];
  readonly keys: readonly UserKey[];
  readonly policies: readonly UserPolicy[];
  /** ARNs of the attached managed policies, both AWS's and the account's. */
  readonly attached: readonly string[];
  /** ARN of the user's permissions boundary. */
  readonly boundary?: string;
}
