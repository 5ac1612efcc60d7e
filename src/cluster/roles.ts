/**
 * Decides which members do which kind of work. A member's role is `ingest`, `query` or `all`.
 *
 * A role is a preference and never makes a request fail: if no member with the right role is
 * available, the others do its work. The functions are pure, so members and gateways with the same
 * view of the cluster agree.
 */
import type { MemberRole } from '../host/config/config.ts';

/** Ingestion includes owning shards, and so the maintenance of their tiles. */
export type Workload = Exclude<MemberRole, 'all'>;

export const WORKLOADS: readonly Workload[] = ['ingest', 'query'];

interface WithRole {
  /** Undefined for a member of a release without roles. */
  readonly role?: MemberRole | undefined;
}

export function isMeantFor(workload: Workload, { role = 'all' }: WithRole): boolean {
  return role === 'all' || role === workload;
}

/** Returns those that are meant for the workload, or all of them if there are none. */
export function membersFor<M extends WithRole>(
  workload: Workload,
  available: readonly M[],
): readonly M[] {
  const meant = available.filter((member) => isMeantFor(workload, member));
  return meant.length > 0 ? meant : available;
}

/**
 * Takes all live members. One from a release without roles assigns shards to any member, and would
 * wait forever for a query member to take them. So while there is one, every role counts as `all`.
 */
export function withEffectiveRoles<M extends WithRole>(live: readonly M[]): readonly M[] {
  if (live.every(({ role }) => role !== undefined)) return live;
  return live.map((member) => ({ ...member, role: 'all' }));
}
