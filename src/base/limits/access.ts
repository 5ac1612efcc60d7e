/** Limits of users, their access keys and their policies. */

// --- Users ---

/** Users of one account. @public */
export const USERS_MAX = 5000;
/** Access keys per user. Two allow for key rotation. @public */
export const ACCESS_KEYS_PER_USER_MAX = 2;
/** Policies per user, inline and attached combined. @public */
export const POLICIES_PER_USER_MAX = 20;
/** Characters of one policy, without white space. @public */
export const POLICY_CHARS_MAX = 10_240;
/** Managed policies per account. @public */
export const SHARED_POLICIES_MAX = 500;
/** Versions of a managed policy, as in AWS. @public */
export const POLICY_VERSIONS_MAX = 5;
/**
 * Total characters of an account's managed policies and their versions. Every change records all of
 * them. @public
 */
export const SHARED_POLICIES_CHARS_MAX = 250_000;
/** Statements per policy. Each request of the user may evaluate all of them. @public */
export const POLICY_STATEMENTS_MAX = 100;
/** Cached authorization decisions per user, at about 200 bytes each. */
export const VERDICTS_REMEMBERED_MAX = 1000;
/** Client addresses cached by one policy condition, at about 100 bytes each. */
export const ADDRESSES_REMEMBERED_MAX = 100;
/** Users, access keys or policies on one page of a list. @public */
export const USERS_PAGE_MAX = 1000;
/** Keys in credentials.json under which a user's secret is encrypted; at least one must remain. */
export const SEALS_MAX = 3;
/**
 * Number of addresses in X-Forwarded-For. With more, a policy that tests `aws:SourceIp` denies the
 * request. @public
 */
export const FORWARDED_ADDRESSES_MAX = 16;
