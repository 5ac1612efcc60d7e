/**
 * Tests folding records with random histories: a snapshot at any point plus the records after it
 * must give the same state as all records.
 */

import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { scaled } from '../../test/harness/scale.ts';
import {
  decideBatchLoadStep,
  decideCreateBatchLoad,
  decideResumeBatchLoad,
} from './accounts/decide-batch-load.ts';
import {
  decideCreateScheduledQuery,
  decideDeleteScheduledQuery,
  decideScheduledRun,
  decideSwitchScheduledQuery,
} from './accounts/decide-scheduled-query.ts';
import {
  type AccountState,
  accountState,
  type CatalogState,
  EMPTY_CATALOG,
} from './catalog-state.ts';
import type { Decision } from './decision.ts';
import { foldCatalog } from './fold-catalog.ts';
import { catalogModel } from './log/catalog-model.ts';
import { decodeOperation, encodeOperation } from './log/record-codec.ts';
import type {
  AccountOperation,
  DatabaseGiven,
  Operation,
  SchemaExtended,
  TableChange,
} from './operations.ts';
import { decideAlterTable } from './tables/decide-alter-table.ts';
import {
  decideCreateDatabase,
  decideDeleteDatabase,
  decideGiveDatabase,
  decideUpdateDatabase,
} from './tables/decide-database.ts';
import { decideCreateTable, decideDeleteTable, decideUpdateTable } from './tables/decide-table.ts';
import { decideTags } from './tables/decide-tags.ts';
import { type AccountKey, OWN_ACCOUNT } from './tables/entries.ts';
import { SchemaBuilder } from './tables/schema-builder.ts';

const accountId = '000000000000';
const atMs = 1_700_000_000_000;

const definition = {
  queryString: 'SELECT 1',
  scheduleConfiguration: { scheduleExpression: 'rate(5 minutes)' },
  notificationConfiguration: { snsConfiguration: { topicArn: 't' } },
  scheduledQueryExecutionRoleArn: 'r',
  errorReportConfiguration: { s3Configuration: { bucketName: 'b' } },
};
const RUN = {
  invocationMs: atMs + 300_000,
  triggerMs: atMs + 300_001,
  executionStats: {
    executionTimeInMillis: 1,
    cumulativeBytesScanned: 2,
    recordsIngested: 3,
    queryResultRows: 4,
  },
};

const load = {
  dataSourceConfiguration: {
    dataSourceS3Configuration: { bucketName: 'b' },
    dataFormat: 'CSV' as const,
  },
  dataModelConfiguration: {},
  reportConfiguration: {},
  recordVersion: '1',
};
const PROGRESS = {
  recordsProcessed: 3,
  recordsIngested: 1,
  parseFailures: 1,
  recordIngestionFailures: 1,
  fileFailures: 0,
  bytesMetered: 9,
};

/** `whole` is the state of all accounts. */
type Decided = AccountOperation | SchemaExtended | DatabaseGiven;
type Ask = (state: AccountState, whole: CatalogState) => Decision<Decided>;

const database = fc.constantFrom('aaa', 'bbb', '__proto__');
const table = fc.constantFrom('ttt', 'uuu', 'constructor');
const text = fc.constantFrom('x', 'y', 'host', '__proto__');
const tableName = fc.record({ database, table });
const retention = fc.record({ memoryHours: fc.nat(10), magneticDays: fc.nat(10) });
const enforcement = fc.constantFrom('REQUIRED' as const, 'OPTIONAL' as const);
const partitionKey = fc.record({
  kind: fc.constant('dimension' as const),
  name: text,
  enforcement,
});
const magneticWrites = fc.record(
  {
    enabled: fc.boolean(),
    rejectedDataLocation: fc.record(
      { s3: fc.record({ bucketName: text }, { requiredKeys: [] }) },
      { requiredKeys: [] },
    ),
  },
  { requiredKeys: ['enabled'] },
);
const column = fc.oneof(text, fc.constantFrom('p', 'q', 'TIME'));
const tableChange: fc.Arbitrary<Exclude<TableChange, { kind: 'define-view' }>> = fc.oneof(
  fc.record(
    { kind: fc.constant('comment' as const), column, comment: fc.constantFrom('', 'x') },
    { requiredKeys: ['kind', 'comment'] },
  ),
  fc.record({ kind: fc.constant('rename-column' as const), column, to: column }),
  fc.record({ kind: fc.constant('drop-column' as const), column }),
  fc.record({ kind: fc.constant('rename' as const), to: tableName }),
);
const tags = fc.array(fc.record({ key: text, value: text }), { maxLength: 3 });
const arn = tableName.chain(({ database: d, table: t }) => {
  const of = `arn:aws:timestream:us-east-1:${accountId}:database/${d}`;
  return fc.constantFrom(of, `${of}/table/${t}`);
});
const shape = fc.record({
  measureName: text,
  measureType: fc.constantFrom('double' as const, 'bigint' as const, 'multi' as const),
  dimensions: fc.uniqueArray(text),
  attributes: fc.array(
    fc.record({ name: fc.constantFrom('p', 'q'), type: fc.constantFrom('double' as const) }),
  ),
});

const account = fc.constantFrom<AccountKey>(
  OWN_ACCOUNT,
  OWN_ACCOUNT,
  '111111111111',
  '222222222222',
);

const request: fc.Arbitrary<Ask> = fc.oneof(
  fc.tuple(database, account).map(
    ([name, to]): Ask =>
      (state, whole) =>
        decideGiveDatabase(state, accountState(whole, to), name),
  ),
  fc.tuple(database, tags).map(([name, added]): Ask => {
    const request = { name, region: 'us-east-1', tags: added };
    return (state) => decideCreateDatabase(state, request, { kmsKeyArn: 'k', atMs });
  }),
  fc.tuple(database, text).map(([name, kmsKeyArn]): Ask => {
    return (state) => decideUpdateDatabase(state, name, { kmsKeyArn, atMs });
  }),
  database.map(
    (name): Ask =>
      (state) =>
        decideDeleteDatabase(state, name),
  ),
  fc
    .tuple(
      tableName,
      fc.record({ retention, partitionKey, magneticWrites, tags }, { requiredKeys: [] }),
    )
    .map(
      ([name, rest]): Ask =>
        (state) =>
          decideCreateTable(state, { ...name, ...rest }, atMs),
    ),
  fc
    .tuple(tableName, fc.record({ retention, partitionKey, magneticWrites }, { requiredKeys: [] }))
    .map(
      ([name, rest]): Ask =>
        (state) =>
          decideUpdateTable(state, { ...name, ...rest }, atMs),
    ),
  tableName.map(
    (name): Ask =>
      (state) =>
        decideDeleteTable(state, name, undefined),
  ),
  tableName.map(
    (name): Ask =>
      (state) =>
        decideDeleteTable(state, name, atMs),
  ),
  tableName.map(
    (name): Ask =>
      (state) =>
        decideAlterTable(state, { ...name, change: { kind: 'undelete' } }, atMs),
  ),
  fc.tuple(tableName, tableChange).map(
    ([name, change]): Ask =>
      (state) =>
        decideAlterTable(state, { ...name, change }, atMs),
  ),
  fc.record({ arn, set: tags, removed: fc.array(text) }).map(
    (request): Ask =>
      (state) =>
        decideTags(state, { ...request, accountId }),
  ),
  fc.record({ name: text, clientToken: text, tags }, { requiredKeys: ['name'] }).map(
    ({ name, ...rest }): Ask =>
      (state) => {
        const made = { digits: String(state.scheduledQueries.size).padStart(16, '0'), atMs };
        const request = { definition: { ...definition, name }, ...rest };
        return decideCreateScheduledQuery(state, request, made);
      },
  ),
  fc.tuple(fc.nat(3), fc.constantFrom('delete', 'switch', 'run', 'fail'), tags).map(
    ([pick, what, set]): Ask =>
      (state) => {
        const id = state.scheduledQueries.sortedKeys[pick] ?? 'x-0';
        if (what === 'delete') return decideDeleteScheduledQuery(state, id);
        if (what === 'switch') {
          const { isEnabled = false } = state.scheduledQueries.get(id) ?? {};
          return decideSwitchScheduledQuery(state, id, { isEnabled: !isEnabled, atMs });
        }
        const of = `arn:aws:timestream:us-east-1:${accountId}:scheduled-query/${id}`;
        if (set.length > 0) return decideTags(state, { arn: of, set, removed: [], accountId });
        const runStatus = what === 'run' ? 'AUTO_TRIGGER_SUCCESS' : 'MANUAL_TRIGGER_FAILURE';
        const run = { ...RUN, runStatus } as const;
        const { scheduledMs = 0 } = state.scheduledQueries.get(id) ?? {};
        const disables = what === 'fail' && pick === 0;
        return decideScheduledRun(state, id, { run, disables, scheduledMs });
      },
  ),
  fc.record({ name: tableName, clientToken: text }, { requiredKeys: ['name'] }).map(
    ({ name, ...rest }): Ask =>
      (state) => {
        const target = { targetDatabaseName: name.database, targetTableName: name.table };
        const request = { definition: { ...load, ...target }, model: { dimensionMappings: [] } };
        const made = { id: `T${state.batchLoads.size}`, atMs };
        return decideCreateBatchLoad(state, { ...request, ...rest }, made);
      },
  ),
  fc.tuple(fc.nat(3), fc.nat(9), fc.constantFrom('resume', 'go on', 'stop', 'end')).map(
    ([pick, line, what]): Ask =>
      (state) => {
        const id = state.batchLoads.sortedKeys[pick] ?? 'T';
        if (what === 'resume') return decideResumeBatchLoad(state, id, atMs);
        const faults = [{ file: 'f', reason: 'r', lines: [[line, line + 1]] as const }];
        const place = { key: 'f', etag: 'e', bytes: 9, lines: line };
        const status = what === 'stop' ? 'PROGRESS_STOPPED' : 'IN_PROGRESS';
        const step = { progress: PROGRESS, faults, place, resumableUntilMs: atMs + 1 };
        const ended = { status: 'FAILED' as const, progress: PROGRESS, faults: [], message: 'm' };
        return decideBatchLoadStep(state, id, {
          step: what === 'end' ? ended : { ...step, status },
          atMs,
        });
      },
  ),
  fc.tuple(fc.nat(5), shape).map(
    ([pick, wanted]): Ask =>
      (state) => {
        const id = state.tables.sortedKeys[pick];
        if (id === undefined) return undefined;
        const staged = new SchemaBuilder(state.tables.get(id)!.schema);
        staged.take(wanted);
        const { additions } = staged;
        return additions && { kind: 'schema-extended', table: id, additions };
      },
  ),
);

const ask = fc.tuple(account, request);
const isShared = (decided: Decided): decided is SchemaExtended | DatabaseGiven =>
  decided.kind === 'schema-extended' || decided.kind === 'database-given';

/**
 * The records for a list of requests, each decided on the state that the earlier ones have left.
 */
function recordsOf(asks: readonly (readonly [AccountKey, Ask])[]): Operation[] {
  const records: Operation[] = [];
  let state = EMPTY_CATALOG;
  for (const [from, next] of asks) {
    const decision = next(accountState(state, from), state);
    if (decision === undefined || decision instanceof Error) continue;
    const record = isShared(decision) ? decision : { ...decision, account: from };
    const stored = decodeOperation(JSON.parse(JSON.stringify(encodeOperation(record))));
    expect(stored).toEqual(record);
    records.push(stored);
    state = foldCatalog(state, record);
  }
  return records;
}

function jsonOf(state: CatalogState): unknown {
  return JSON.parse(JSON.stringify(catalogModel.snapshot.toJson(state)));
}

const fold = (records: readonly Operation[], from = EMPTY_CATALOG) =>
  records.reduce(foldCatalog, from);

describe('foldCatalog()', () => {
  test('gives the same state from a snapshot and the tail as from all records', async () => {
    await fc.assert(
      fc.property(fc.array(ask, { maxLength: 60 }), fc.nat(), (asks, cut) => {
        const records = recordsOf(asks);
        const at = cut % (records.length + 1);
        const { snapshot } = catalogModel;
        const json = JSON.parse(JSON.stringify(snapshot.toJson(fold(records.slice(0, at)))));
        const restored = fold(records.slice(at), snapshot.fromJson(json, snapshot.version));
        const full = fold(records);
        expect(normal(jsonOf(restored))).toEqual(normal(jsonOf(full)));
      }),
      { numRuns: scaled(200) },
    );
  });

  test('reads snapshots of version 4, which have no batch load tasks', () => {
    const { batchLoads: _, ...old } = jsonOf(EMPTY_CATALOG) as Record<string, unknown>;
    const state = catalogModel.snapshot.fromJson(JSON.parse(JSON.stringify(old)), 4);
    expect(jsonOf(state)).toEqual({ ...old, batchLoads: [] });
  });

  test('keeps databases, tables and tiles consistent', async () => {
    await fc.assert(
      fc.property(fc.array(ask, { maxLength: 60 }), (asks) => {
        const state = fold(recordsOf(asks));
        const listed = [...state.accounts].flatMap(([owner, { databases }]) =>
          [...databases.values()].flatMap(({ name, tables }) =>
            [...tables].map(([tableName, id]) => [id, owner, name, tableName] as const),
          ),
        );
        expect(listed.length).toBe(state.tables.size);
        expect(state.tiles.tileCount).toBe(state.tables.size);
        for (const [id, owner, name, tableName] of listed) {
          const expected = { id, account: owner, database: name, name: tableName };
          expect(state.tables.get(id)).toMatchObject(expected);
          expect(state.tiles.within(id)).toHaveLength(1);
          expect(id).toBeLessThan(state.next.table);
        }
      }),
      { numRuns: scaled(200) },
    );
  });

  test('never mutates its input state', async () => {
    await fc.assert(
      fc.property(fc.array(ask, { maxLength: 30 }), (asks) => {
        let state = EMPTY_CATALOG;
        for (const record of recordsOf(asks)) {
          const before = JSON.stringify(jsonOf(state));
          const after = foldCatalog(state, record);
          expect(JSON.stringify(jsonOf(state))).toBe(before);
          state = after;
        }
      }),
    );
  });
});

/** Sorts the lists: the order of maps depends on insertion, and no reader relies on it. */
function normal(json: unknown): unknown {
  const { databases, tables, ...rest } = json as {
    databases: { name: string }[];
    tables: { id: number; schema: { measures: [string][] } }[];
  };
  return {
    ...rest,
    databases: [...databases].sort((a, b) => (a.name < b.name ? -1 : 1)),
    tables: [...tables]
      .sort((a, b) => a.id - b.id)
      .map((table) => ({
        ...table,
        schema: {
          ...table.schema,
          measures: [...table.schema.measures].sort(([a], [b]) => (a < b ? -1 : 1)),
        },
      })),
  };
}
