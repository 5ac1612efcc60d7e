/**
 * Plausible bugs that can be injected into every member of a simulated cell, by wrapping its ports
 * or the objects that the composition root has built. A simulation that missed them would prove
 * nothing, so test/soak/injected-bugs.test.ts checks that each one is found.
 */

import { Registry } from 'prom-client';
import type { LogIndex } from '../../../src/base/brand.ts';
import type { Catalog, FinishedRun } from '../../../src/catalog/api.ts';
import { nodeDisk } from '../../../src/host/files/node-disk.ts';
import { QueryScheduler } from '../../../src/jobs/api.ts';
import { objectReports } from '../../../src/magnetic/api.ts';
import type { ServerDeps } from '../../../src/server/deps.ts';
import type { Member } from '../../../src/server/member.ts';
import type { ObjectWriter } from '../../../src/server/platform.ts';
import type { Storage } from '../../../src/server/storage/storage.ts';
import type { GuardedLog } from '../../../src/substrate/metadata/api.ts';
import { InMemoryObjects } from '../../../src/substrate/objects/api.ts';
import type { FollowedLogs, SharedLog } from '../../../src/substrate/wal/api.ts';
import { OWNER } from '../../support/components/new-catalog.ts';
import { COMMIT_BUGS } from './commit-bugs.ts';
import { STATEMENT_BUGS } from './statement-bugs.ts';

export interface StartedMember {
  readonly member: Member;
  readonly parts: ServerDeps;
  readonly storage: Storage;
}

export interface InjectedBug {
  readonly description: string;
  /** The NATS servers accept WAL entries from a previous owner. */
  readonly isUnfenced?: true;
  /** WALs are truncated regardless of the backup, whose lag would otherwise hide the bug. */
  readonly trimsWithoutBackup?: true;
  wrapLogs?(logs: FollowedLogs): FollowedLogs;
  wrapMetadataLog?(log: GuardedLog): GuardedLog;
  wrapSealer?(sealer: ObjectWriter): ObjectWriter;
  afterStart?(started: StartedMember): void;
}

/** A new cell has started before its metadata log has this many records. */
const STARTUP_RECORDS = 30;
const YEARS_MS = 20 * 365 * 24 * 3_600_000;

export const INJECTED_BUGS = {
  ...COMMIT_BUGS,
  ...STATEMENT_BUGS,
  'early-ack': {
    description: 'rows are acknowledged before they are durable',
    wrapLogs: patchingOwnedLogs((log) => {
      const append = log.append.bind(log);
      log.append = async (entry) => {
        const index = log.next;
        append(entry).catch(() => {});
        return index;
      };
    }),
  },
  'unconfirmed-owner': {
    description: 'a shard owner answers read barriers without confirming that it still is one',
    wrapLogs: patchingOwnedLogs((log) => {
      log.confirm = async () => {};
    }),
    // This safeguard would hide the bug, because it tells a deposed owner of its successor.
    afterStart({ member }) {
      member.stores.rows.catalogBarrier!.untilCurrent = () => undefined;
    },
  },
  'wal-overtrimmed': {
    description: 'a WAL is truncated a few entries too far',
    wrapLogs: patchingOwnedLogs((log) => {
      const trim = log.trim.bind(log);
      log.trim = (upTo) => trim(Math.min(upTo + 3, log.durable) as LogIndex);
    }),
  },
  'unfenced-wal': {
    description: 'a WAL accepts entries from a previous owner',
    isUnfenced: true,
  },
  'replica-skips-entry': {
    description: 'a replica drops the rows of a WAL entry now and then',
    afterStart({ member }) {
      const { memory } = member.stores.rows;
      const replicate = memory.replicate.bind(memory);
      memory.replicate = (shard, follower) => {
        const entries = follower.entries.bind(follower);
        follower.entries = async function* (from) {
          for await (const entry of entries(from)) {
            yield entry.index % 10 === 9 ? { ...entry, payload: new Uint8Array(0) } : entry;
          }
        };
        return replicate(shard, follower);
      };
    },
  },
  'no-read-barrier': {
    description: 'queries do not wait for the rows of other members',
    afterStart({ member }) {
      Object.assign(member.stores.rows.others!, { pass: async () => ({ due: new Map() }) });
    },
  },
  'metadata-overtrimmed': {
    description: 'the metadata log is truncated beyond its snapshot',
    trimsWithoutBackup: true,
    wrapMetadataLog(log) {
      const trim = log.trim.bind(log);
      return Object.assign(log, { trim: (upTo: number) => trim((upTo + 100) as LogIndex) });
    },
  },
  'metadata-conflict-ignored': {
    description: 'a metadata append that lost a race is taken for a success',
    wrapMetadataLog(log) {
      const appendAt = log.appendAt.bind(log);
      log.appendAt = async (expected, payload) => {
        const outcome = await appendAt(expected, payload);
        return expected < STARTUP_RECORDS ? outcome : 'appended';
      };
      return log;
    },
  },
  'seal-drops-objects': {
    description: 'a seal drops objects that it has not read',
    wrapSealer: (sealer) => ({
      ...sealer,
      async seal(order) {
        const replaced = order.objects.map(({ key }) => key);
        return { ...(await sealer.seal(order)), replaced };
      },
    }),
  },
  'expiry-by-wrong-clock': {
    description: 'a clock that is years ahead decides which tiles have expired',
    afterStart: expireByWrongClock,
  },
  'duplicate-scheduler': {
    description: 'every member runs scheduled queries, unaware of the runs of the others',
    afterStart: startRivalScheduler,
  },
  'statement-not-idempotent': {
    description: 'a retried statement is executed again',
    afterStart({ member }) {
      const { transactions } = member.changes;
      const run = transactions.run.bind(transactions);
      transactions.run = (request, work) => run({ ...request, key: undefined }, work);
    },
  },
  'backup-misses-entry': {
    description: 'the backup misses the last entry of each WAL',
    afterStart({ member }) {
      const written = member.stores.rows.written!;
      const { ends } = written;
      written.ends = async () => {
        const all = [...(await ends())];
        return new Map(all.map(([shard, end]) => [shard, Math.max(0, end - 1) as LogIndex]));
      };
    },
  },
} as const satisfies Record<string, InjectedBug>;

export type BugName = keyof typeof INJECTED_BUGS;

function patchingOwnedLogs(patch: (log: SharedLog) => void): (logs: FollowedLogs) => FollowedLogs {
  return (logs) => ({
    list: () => logs.list(),
    follow: (name) => logs.follow(name),
    async open(name, options) {
      const log = await logs.open(name, options);
      patch(log);
      return log;
    },
  });
}

function expireByWrongClock({ member, parts }: StartedMember): void {
  const { catalog } = member.stores;
  parts.platform.timers.every(1000, () => {
    const horizon = BigInt(Math.floor(parts.clock.nowMs() + YEARS_MS)) * 1_000_000n;
    const { tables, tiles } = catalog.state;
    for (const { id, objects } of [...tables.keys()].flatMap((table) => tiles.within(table))) {
      if (!objects.some(({ maxTime }) => maxTime < horizon)) continue;
      const removed = objects.map(({ key }) => key);
      catalog
        .commit(() => ({
          kind: 'tile-sealed',
          tile: id,
          generations: [],
          removed,
          added: [],
        }))
        .catch(() => {});
    }
  });
}

function startRivalScheduler({ member, parts }: StartedMember): void {
  const { stores, writing, queries } = member;
  const forAccount = (accountId: string) => {
    const account = stores.catalog.forAccount(accountId);
    return {
      state: account.state,
      findTable: account.findTable.bind(account),
      recordScheduledRun(id: string, run: FinishedRun) {
        const { scheduledMs = 0 } = account.state.scheduledQueries.get(id) ?? {};
        return account.recordScheduledRun(id, { ...run, scheduledMs });
      },
    };
  };
  new QueryScheduler({
    ...parts,
    ...member.changes,
    queryWorkers: parts.config.queryWorkers,
    random: parts.platform.random,
    timers: parts.platform.timers,
    registry: new Registry(),
    catalog: {
      accounts: () => stores.catalog.accounts(),
      compatibility: stores.catalog.compatibility,
      forAccount,
      state: { tables: new Map() },
      onChange: () => () => {},
    } as unknown as Catalog,
    ingest: writing.ingest,
    notifications: member.jobs.notifications,
    viewObjects: {
      write: () => Promise.resolve(),
      writeSeries: () => Promise.resolve(),
      retire: () => {},
    },
    queries,
    isOurs: () => true,
    creatorOf: () => OWNER,
    reports: objectReports(new InMemoryObjects(nodeDisk)),
  }).start();
}
