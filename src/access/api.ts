/** Public interface of the access module: authentication, authorization and the audit log. */

export type { AuditEvent } from './audit-log.ts';
export { AuditLog } from './audit-log.ts';
export { accountOwner, Callers, type SigningKey } from './callers.ts';
export { IamError } from './iam-error.ts';
export { type Claim, KeyGuard } from './key-guard.ts';
export { refusalCounter, unusableKeysGauge } from './metrics.ts';
export type { CallerOf } from './origin.ts';
export { MalformedPolicy } from './policy/malformed-policy.ts';
export { MANAGED_POLICIES } from './policy/managed-policies.ts';
export { readPolicy } from './policy/policy.ts';
export { SERVICES } from './policy/resource-pattern.ts';
export { TextPattern } from './policy/text-pattern.ts';
export type { FoundPolicy, SharedPolicies } from './shared-policies.ts';
export { StoreRule } from './store-rule.ts';
export { userArn } from './user-caller.ts';
export type { Users } from './users.ts';
