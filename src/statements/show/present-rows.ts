/**
 * SHOW statements that report runtime state instead of the catalog. They are planned as empty
 * results, and their rows are filled in at execution time:
 *
 *   SHOW MEMBERS    the processes that store rows; one row on a single server.
 *   SHOW BACKUPS    the restorable time range and the backup lag; no row without a backup.
 *   SHOW QUERIES    the caller's running queries or, for an administrator, the account's.
 *                   Queries with unfetched pages are included, because they hold rows.
 */

import { type Caller, isAdministrator } from '../../base/caller.ts';
import type { FixedResult } from '../../query/execute/api.ts';
import { columnsOf } from '../../query/execute/api.ts';
import { formatTimestamp } from '../../query/functions/api.ts';

export interface MemberReport {
  readonly name: string;
  /** Empty on a single server. */
  readonly zone: string;
  readonly url: string;
  /** Leaving: shutting down. Silent: no heartbeat for several seconds. */
  readonly state: 'running' | 'leaving' | 'left' | 'silent';
  /** Number of shards for which the member accepts writes. */
  readonly shards: number;
  /** Time since its last heartbeat. */
  readonly silentMs: number;
  /** Undefined if the member is too old to report its version. */
  readonly version: string | undefined;
  readonly role: 'all' | 'ingest' | 'query';
}

/** See backup/status.ts for the meaning of the fields. */
export interface BackupReport {
  /** The target as the operator has written it. Absent for callers who may not see it. */
  readonly target?: string;
  readonly lagMs: number;
  readonly error?: string | undefined;
  readonly timeline?: string | undefined;
  readonly member?: string | undefined;
  readonly contents?:
    | {
        readonly fromMs: number;
        readonly untilMs: number;
        readonly bytes: number;
        readonly verifiedMs: number | undefined;
      }
    | undefined;
}

export interface RunningQuery {
  readonly queryId: string;
  readonly sql: string;
  /** The access key, or the server component, that started the query. */
  readonly principal: string;
  readonly startedNanos: bigint;
  readonly runningMs: number;
  /** Whether a call waits for a page. */
  readonly isWaited: boolean;
  readonly rows: number;
  readonly bytesScanned: number;
}

export const MEMBERS: FixedResult = {
  columns: columnsOf({
    member: 'varchar',
    zone: 'varchar',
    address: 'varchar',
    state: 'varchar',
    shards: 'bigint',
    last_seen: 'timestamp',
    version: 'varchar',
    role: 'varchar',
  }),
  rows: [],
};

export const BACKUPS: FixedResult = {
  columns: columnsOf({
    target: 'varchar',
    oldest_moment: 'timestamp',
    last_change: 'timestamp',
    behind_ms: 'bigint',
    bytes: 'bigint',
    proved: 'timestamp',
    member: 'varchar',
    timeline: 'varchar',
    error: 'varchar',
    // These replace oldest_moment, behind_ms and proved, which keep their positions as aliases.
    restorable_from: 'timestamp',
    lag_ms: 'bigint',
    last_verified: 'timestamp',
  }),
  rows: [],
};

export const RUNNING_QUERIES: FixedResult = {
  columns: columnsOf({
    query_id: 'varchar',
    state: 'varchar',
    started: 'timestamp',
    running_ms: 'bigint',
    rows: 'bigint',
    bytes_scanned: 'bigint',
    statement: 'varchar',
    client: 'varchar',
  }),
  rows: [],
};

/** Fills in the current rows of a runtime-state result. Returns other results unchanged. */
export function withPresentRows(
  result: FixedResult,
  now: bigint,
  present: {
    readonly members: () => readonly MemberReport[];
    readonly backups: () => readonly BackupReport[];
    readonly queries: () => readonly RunningQuery[];
  },
): FixedResult {
  if (result === MEMBERS) return { ...result, rows: present.members().map(memberRow(now)) };
  if (result === BACKUPS) return { ...result, rows: present.backups().map(backupRow) };
  if (result === RUNNING_QUERIES) return { ...result, rows: present.queries().map(queryRow) };
  return result;
}

function memberRow(now: bigint) {
  return ({ name, zone, url, state, shards, silentMs, version, role }: MemberReport) => [
    name,
    zone || null,
    url,
    state,
    String(shards),
    formatTimestamp(now - BigInt(Math.round(silentMs)) * 1_000_000n),
    version ?? null,
    role,
  ];
}

function backupRow({ target, member, lagMs, contents, timeline, error }: BackupReport) {
  const timeOf = (ms: number | undefined) =>
    ms === undefined ? null : formatTimestamp(BigInt(Math.floor(ms)) * 1_000_000n);
  const from = timeOf(contents?.fromMs);
  const lag = String(Math.ceil(lagMs));
  const verified = timeOf(contents?.verifiedMs);
  return [
    target ?? null,
    from,
    timeOf(contents?.untilMs),
    lag,
    contents ? String(contents.bytes) : null,
    verified,
    member ?? null,
    timeline ?? null,
    error ?? null,
    from,
    lag,
    verified,
  ];
}

function queryRow(query: RunningQuery) {
  return [
    query.queryId,
    query.isWaited ? 'running' : 'has more pages',
    formatTimestamp(query.startedNanos),
    String(Math.round(query.runningMs)),
    String(query.rows),
    String(query.bytesScanned),
    query.sql,
    query.principal || null,
  ];
}

/** Callers see and stop their own queries, and administrators all of their account. */
export function isSeenBy(
  caller: Caller,
): (query: { readonly accountId: string; readonly principal: string }) => boolean {
  const { accessKeyId, accountId } = caller;
  const seesAll = isAdministrator(caller);
  return (run) => run.accountId === accountId && (seesAll || run.principal === accessKeyId);
}
