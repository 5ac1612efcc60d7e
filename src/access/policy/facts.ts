/**
 * The request context keys available to policy conditions and variables. Key names and tag keys are
 * case-insensitive.
 */

/** A lower-case context key, including any tag key: `aws:resourcetag/team`. */
export type FactKey = string & { readonly brand: 'FactKey' };

/** The values of a key; undefined if the request has none. */
export type Facts = (key: FactKey) => readonly string[] | undefined;

/** An authorization request to evaluate against policies. */
export interface AccessRequest {
  readonly accountId: string;
  readonly action: string;
  /** The resource part of an ARN, or `*` (base/caller.ts). */
  readonly resource: string;
  readonly facts: Facts;
  /** The account's catalog state. Its identity changes with every update, including tag updates. */
  readonly state: object;
}

/** Keys whose values are always the same for a user. */
const OF_USER = ['aws:username', 'aws:userid', 'aws:principalarn', 'aws:principalaccount'];
/** Keys whose values depend on the request. */
const OF_REQUEST = [
  'aws:currenttime',
  'aws:epochtime',
  'aws:securetransport',
  'aws:sourceip',
  'aws:tagkeys',
  's3:prefix',
];
const KEYS: ReadonlySet<string> = new Set([...OF_USER, ...OF_REQUEST]);
const TAG = /^(aws:requesttag|(?:aws|timestream):resourcetag)\/(.+)$/s;

/** The key with this name; undefined if it is not supported. */
export function factOf(name: string): FactKey | undefined {
  const key = name.toLowerCase();
  const [, kind, tag] = TAG.exec(key) ?? [];
  if (kind === 'timestream:resourcetag') return `aws:resourcetag/${tag}` as FactKey;
  return kind !== undefined || KEYS.has(key) ? (key as FactKey) : undefined;
}

/** Whether the fact is a tag that the resource has. */
export function isOfResource(key: FactKey): boolean {
  return tagIn(key, 'aws:resourcetag/') !== undefined;
}

/** Whether the value can differ between requests by the same user for the same resource. */
export function isOfRequest(key: FactKey): boolean {
  return !OF_USER.includes(key) && !isOfResource(key);
}

/** The key of the tag that the fact is about, after `prefix`; undefined for other facts. */
export function tagIn(
  key: FactKey,
  prefix: 'aws:requesttag/' | 'aws:resourcetag/',
): string | undefined {
  return key.startsWith(prefix) ? key.slice(prefix.length) : undefined;
}
