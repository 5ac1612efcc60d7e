/**
 * Implements one account's view of the catalog. Changes are validated against that account's state
 * alone (decide-*.ts), so a request cannot reference another account's resources.
 */

import { assertDefined } from '../base/assert.ts';
import type { LogIndex, TableId } from '../base/brand.ts';
import { ServiceError, validation } from '../base/errors.ts';
import { markersOf, ownerOf } from '../base/rows/metric-names.ts';
import type { Clock } from '../host/clock.ts';
import { randomHex, systemRandom } from '../host/random.ts';
import {
  type AccountSettings,
  type AccountSettingsUpdate,
  updatedSettings,
} from './accounts/account-settings.ts';
import type {
  BatchLoadEntry,
  BatchLoadStatus,
  BatchLoadStep,
  CreateBatchLoad,
} from './accounts/batch-load.ts';
import {
  decideBatchLoadStep,
  decideCreateBatchLoad,
  decideResumeBatchLoad,
  findBatchLoad,
  missingBatchLoad,
} from './accounts/decide-batch-load.ts';
import {
  decideCreateScheduledQuery,
  decideDeleteScheduledQuery,
  decideScheduledRun,
  decideSwitchScheduledQuery,
  findScheduledQuery,
} from './accounts/decide-scheduled-query.ts';
import { type SavedView, withoutView, withView } from './accounts/saved-view.ts';
import type { ScheduledQueryEntry } from './accounts/scheduled-query.ts';
import { parseArn } from './arn.ts';
import type {
  AccountCatalog,
  AlterTable,
  ChangePolicies,
  ChangeUser,
  ChangeVeto,
  CreateDatabase,
  CreateScheduledQuery,
  CreateTable,
  FinishedRun,
  Page,
  PageRequest,
  StageTable,
  TableName,
  UpdateDatabase,
  UpdateTable,
} from './catalog.ts';
import { type AccountState, accountState, type CatalogState, findTable } from './catalog-state.ts';
import type { Decision } from './decision.ts';
import { changedAccount } from './fold-account.ts';
import { decideMarkers } from './kinds/decide-markers.ts';
import { orphanedMarkers } from './kinds/marker-tables.ts';
import {
  listBatchLoads,
  listDatabases,
  listScheduledQueries,
  listTables,
  listTags,
} from './list.ts';
import type { Compatibility } from './log/compatibility.ts';
import { featureNeededBy } from './log/record-versions.ts';
import { missingDatabase, missingResource } from './missing.ts';
import { batchOf, type Operation } from './operations.ts';
import { decideRuleChange } from './rules/decide-rule.ts';
import type { RuleChange } from './rules/rule.ts';
import { decideAlterTable } from './tables/decide-alter-table.ts';
import {
  decideCreateDatabase,
  decideDefaultRetention,
  decideDeleteDatabase,
  decideGiveDatabase,
  decideUpdateDatabase,
} from './tables/decide-database.ts';
import { decidePublishTable, decideStageTable } from './tables/decide-staged-table.ts';
import {
  decideCreateTable,
  decideDeleteTable,
  decideDiscardTable,
  decideForgetTable,
  decideUpdateTable,
  requireTable,
} from './tables/decide-table.ts';
import { decideTags, resolveArn } from './tables/decide-tags.ts';
import type {
  AccountKey,
  DatabaseEntry,
  Retention,
  TableEntry,
  Tag,
  Tags,
} from './tables/entries.ts';
import { kmsKeyArn } from './tables/kms-key.ts';
import { type DescribedMetric, descriptionComments } from './tables/metric-descriptions.ts';
import { type NameCounts, unusedNamesComment } from './tables/unused-names.ts';

export interface FoldedAccountOptions {
  readonly accountId: string;
  /** The key of an account in a state, which may change with the state. */
  readonly keyOf: (state: CatalogState, accountId: string) => AccountKey;
  readonly clock: Clock;
  /** Whether tables are soft-deleted, so that they can be restored for a while. */
  readonly keepsTables: () => boolean;
  readonly compatibility: Compatibility;
  readonly state: () => CatalogState;
  readonly position: () => LogIndex;
  readonly change: (decide: (state: CatalogState) => Decision<Operation>) => Promise<CatalogState>;
}

export class FoldedAccount implements AccountCatalog {
  readonly accountId: string;
  readonly #options: FoldedAccountOptions;
  /** The key is weak, or each idle account would keep an old version of the whole catalog. */
  readonly #states = new WeakMap<CatalogState, AccountState>();

  constructor(options: FoldedAccountOptions) {
    this.accountId = options.accountId;
    this.#options = options;
  }

  get position(): LogIndex {
    return this.#options.position();
  }

  get state(): AccountState {
    const catalogState = this.#options.state();
    let state = this.#states.get(catalogState);
    if (state === undefined) {
      state = this.#accountStateIn(catalogState);
      this.#states.set(catalogState, state);
    }
    return state;
  }

  findDatabase(name: string): DatabaseEntry | undefined {
    return this.state.databases.get(name);
  }

  findTable(name: TableName): TableEntry | undefined {
    return findTable(this.state, name);
  }

  database(name: string): DatabaseEntry {
    const database = this.findDatabase(name);
    if (database === undefined) throw missingDatabase(name);
    return database;
  }

  table(name: TableName): TableEntry {
    const table = requireTable(this.state, name);
    if (table instanceof ServiceError) throw table;
    return table;
  }

  async createDatabase(request: CreateDatabase): Promise<DatabaseEntry> {
    const generated = { kmsKeyArn: this.#keyArn(request), atMs: this.#nowMs };
    const state = await this.#change((state) => decideCreateDatabase(state, request, generated));
    return assertDefined(state.databases.get(request.name), 'the new database');
  }

  async updateDatabase(request: UpdateDatabase): Promise<DatabaseEntry> {
    const generated = { kmsKeyArn: this.#keyArn(request), atMs: this.#nowMs };
    const state = await this.#change((state) =>
      decideUpdateDatabase(state, request.name, generated),
    );
    return assertDefined(state.databases.get(request.name), 'the updated database');
  }

  async setDefaultRetention(name: string, retention: Retention | undefined): Promise<void> {
    const atMs = this.#nowMs;
    await this.#change((state) => decideDefaultRetention(state, name, retention, atMs));
  }

  async deleteDatabase(name: string): Promise<void> {
    for (const orphan of orphanedMarkers(this.state, name)) await this.#deleteOrphan(orphan);
    await this.#change((state) => decideDeleteDatabase(state, name));
  }

  listDatabases(page: PageRequest): Page<DatabaseEntry> {
    return listDatabases(this.state, page);
  }

  async giveDatabase(name: string, accountId: string): Promise<void> {
    const { change, keyOf } = this.#options;
    await change((state) => {
      const target = accountState(state, keyOf(state, accountId));
      return decideGiveDatabase(this.#accountStateIn(state), target, name);
    });
  }

  async createTable(request: CreateTable): Promise<TableEntry> {
    const atMs = this.#nowMs;
    if (this.findTable(markersOf(request))) await this.#deleteOrphan(markersOf(request));
    const state = await this.#change((state) => decideCreateTable(state, request, atMs));
    return assertDefined(findTable(state, request), 'the new table');
  }

  async updateTable(request: UpdateTable): Promise<TableEntry> {
    const atMs = this.#nowMs;
    const state = await this.#change((state) => decideUpdateTable(state, request, atMs));
    return assertDefined(findTable(state, request), 'the updated table');
  }

  async alterTable(request: AlterTable, veto?: ChangeVeto): Promise<void> {
    const atMs = this.#nowMs;
    await this.#change((state) => {
      const decision = decideAlterTable(state, request, atMs, this.#options.keepsTables());
      if (decision === undefined || decision instanceof Error) return decision;
      return veto?.(state, changedAccount(state, decision)) ?? decision;
    });
  }

  async deleteTable(name: TableName): Promise<void> {
    const keptMs = this.#options.keepsTables() ? this.#nowMs : undefined;
    await this.#change((state) => decideDeleteTable(state, name, keptMs));
  }

  async describeMetrics(name: TableName, metrics: readonly DescribedMetric[]): Promise<void> {
    const decide = (state: CatalogState): Decision<Operation> => {
      const table = findTable(this.#accountStateIn(state), name);
      const comments = table && !table.view ? descriptionComments(table.schema, metrics) : [];
      if (table === undefined || comments.length === 0) return undefined;
      const additions = { measures: [], attributes: [], comments };
      return { kind: 'schema-extended', table: table.id, additions };
    };
    while (decide(this.#options.state()) !== undefined) await this.#options.change(decide);
  }

  async setUnusedNames(name: TableName, counts: NameCounts): Promise<void> {
    if (!this.#options.compatibility.allows('unused-names')) return;
    const comment = unusedNamesComment(counts);
    for (const each of [markersOf(name), name]) {
      await this.#options.change((state) => {
        const table = findTable(this.#accountStateIn(state), each);
        if (table === undefined || table.schema.commentOn(comment[0]) === comment[1])
          return undefined;
        const additions = { measures: [], attributes: [], comments: [comment] };
        return { kind: 'schema-extended', table: table.id, additions };
      });
    }
  }

  async removeDroppedTable(id: TableId): Promise<void> {
    await this.#change((state) => decideForgetTable(state, id));
  }

  async discardTable(id: TableId): Promise<void> {
    await this.#change((state) => decideDiscardTable(state, id));
  }

  async stageTable(request: StageTable): Promise<TableEntry> {
    const nowMs = this.#nowMs;
    let id = this.state.next.table;
    const state = await this.#change((state) => {
      id = state.next.table;
      return decideStageTable(state, request, nowMs);
    });
    return assertDefined(state.tables.get(id), 'the new table');
  }

  async publishTable(id: TableId): Promise<void> {
    await this.#change((state) => decidePublishTable(state, id));
  }

  listTables(database: string | undefined, page: PageRequest): Page<TableEntry> {
    return listTables(this.state, database, page);
  }

  scheduledQuery(arn: string): ScheduledQueryEntry {
    const parsed = parseArn(arn);
    if (parsed?.kind !== 'scheduled-query') {
      throw validation(`${arn} is not the ARN of a scheduled query.`);
    }
    const query = this.state.scheduledQueries.get(parsed.id);
    if (query === undefined || parsed.accountId !== this.accountId) throw missingResource(arn);
    return query;
  }

  async createScheduledQuery(request: CreateScheduledQuery): Promise<ScheduledQueryEntry> {
    const generated = { digits: randomHex(systemRandom, 8), atMs: this.#nowMs };
    const disable = (state: AccountState): Decision => {
      const { id } = assertDefined(findScheduledQuery(state, request.definition.name), 'a query');
      return decideSwitchScheduledQuery(state, id, { isEnabled: false, atMs: generated.atMs });
    };
    const state = await this.#change(
      (state) => decideCreateScheduledQuery(state, request, generated),
      request.isDisabled ? disable : undefined,
    );
    return assertDefined(
      findScheduledQuery(state, request.definition.name),
      'the new scheduled query',
    );
  }

  async switchScheduledQuery(id: string, isEnabled: boolean): Promise<void> {
    const change = { isEnabled, atMs: this.#nowMs };
    await this.#change((state) => decideSwitchScheduledQuery(state, id, change));
  }

  async deleteScheduledQuery(id: string): Promise<void> {
    await this.#change((state) => decideDeleteScheduledQuery(state, id));
  }

  listScheduledQueries(page: PageRequest): Page<ScheduledQueryEntry> {
    return listScheduledQueries(this.state, page);
  }

  async recordScheduledRun(id: string, run: FinishedRun): Promise<boolean> {
    let decision: Decision;
    await this.#change((state) => {
      decision = decideScheduledRun(state, id, run);
      return decision;
    });
    return decision !== undefined;
  }

  async changeRule(change: RuleChange): Promise<void> {
    const atMs = this.#nowMs;
    await this.#change((state) => decideRuleChange(state, change, atMs));
  }

  batchLoad(id: string): BatchLoadEntry {
    const task = this.state.batchLoads.get(id);
    if (task === undefined) throw missingBatchLoad(id);
    return task;
  }

  async createBatchLoad(request: CreateBatchLoad): Promise<BatchLoadEntry> {
    const id = randomHex(systemRandom, 16).toUpperCase();
    const generated = { id, atMs: this.#nowMs };
    const state = await this.#change((state) => decideCreateBatchLoad(state, request, generated));
    return assertDefined(state.batchLoads.get(id) ?? findBatchLoad(state, request), 'the new task');
  }

  listBatchLoads(status: BatchLoadStatus | undefined, page: PageRequest): Page<BatchLoadEntry> {
    return listBatchLoads(this.state, status, page);
  }

  async resumeBatchLoad(id: string): Promise<void> {
    const atMs = this.#nowMs;
    await this.#change((state) => decideResumeBatchLoad(state, id, atMs));
  }

  async updateBatchLoad(id: string, step: BatchLoadStep): Promise<void> {
    const atMs = this.#nowMs;
    await this.#change((state) => decideBatchLoadStep(state, id, { step, atMs }));
  }

  async forgetBatchLoad(id: string): Promise<void> {
    await this.#change(({ batchLoads }) =>
      batchLoads.has(id) ? { kind: 'batch-load-forgotten', id } : undefined,
    );
  }

  async tagResource(arn: string, tags: readonly Tag[]): Promise<void> {
    const request = { arn, accountId: this.accountId, set: tags, removed: [] };
    await this.#change((state) => decideTags(state, request));
  }

  async untagResource(arn: string, keys: readonly string[]): Promise<void> {
    const request = { arn, accountId: this.accountId, set: [], removed: keys };
    await this.#change((state) => decideTags(state, request));
  }

  tags(arn: string): Tags {
    const tagged = resolveArn(this.state, arn, this.accountId);
    if (tagged instanceof ServiceError) throw tagged;
    return tagged.tags;
  }

  listTags(arn: string, page: PageRequest): Page<Tag> {
    return listTags(this.tags(arn), page, arn);
  }

  async updateAccountSettings(update: AccountSettingsUpdate): Promise<AccountSettings> {
    const nowMs = this.#nowMs;
    const state = await this.#change(({ settings: current }) => {
      const settings = updatedSettings(current, update, nowMs);
      return settings instanceof Error ? settings : { kind: 'account-changed', settings };
    });
    return state.settings;
  }

  async changeUser(name: string, decide: ChangeUser): Promise<void> {
    await this.#change((state) => {
      const user = decide(state.users.get(name), state);
      if (user instanceof Error) return user;
      if (user !== 'deleted') return { kind: 'user-changed', user };
      return state.users.has(name) ? { kind: 'user-deleted', name } : undefined;
    });
  }

  async changePolicies(decide: ChangePolicies): Promise<void> {
    await this.#change((state) => {
      const policies = decide(state.settings.policies ?? [], state);
      if (policies instanceof Error) return policies;
      return { kind: 'account-changed', settings: { ...state.settings, policies } };
    });
  }

  async saveView(view: Omit<SavedView, 'changedMs'>): Promise<void> {
    const changedMs = Math.floor(this.#nowMs);
    await this.#change(({ settings }) => {
      const views = withView(settings.views ?? [], { ...view, changedMs });
      if (views instanceof Error) return views;
      return { kind: 'account-changed', settings: { ...settings, views } };
    });
  }

  async deleteView(view: Pick<SavedView, 'kind' | 'name'>): Promise<void> {
    await this.#change(({ settings }) => {
      const before = settings.views ?? [];
      const views = withoutView(before, view);
      if (views.length === before.length) return undefined;
      return { kind: 'account-changed', settings: { ...settings, views } };
    });
  }

  get #nowMs(): number {
    return this.#options.clock.nowMs();
  }

  #accountStateIn(state: CatalogState): AccountState {
    return accountState(state, this.#options.keyOf(state, this.accountId));
  }

  /** Commits an operation together with that of its marker table, or first without batches. */
  async #change(
    decide: (state: AccountState) => Decision,
    decideNext?: (after: AccountState) => Decision,
  ): Promise<AccountState> {
    const { change, compatibility } = this.#options;
    const atMs = this.#nowMs;
    let second: typeof decide | undefined;
    const changed = await change((catalogState) => {
      second = undefined;
      const before = this.#accountStateIn(catalogState);
      const operation = decide(before);
      if (operation === undefined || operation instanceof Error) return operation;
      const feature = featureNeededBy(operation);
      const refusal = feature && compatibility.refusalOf(feature);
      if (refusal !== undefined) return refusal;
      const { account } = before;
      const companionOf = (after: () => AccountState) =>
        decideNext ? decideNext(after()) : decideMarkers({ operation, before, after, atMs });
      const companion = companionOf(() => changedAccount(before, operation));
      if (companion instanceof Error) return companion;
      if (companion && compatibility.allows('batches'))
        return batchOf([operation, companion].map((each) => ({ ...each, account })));
      if (companion) second = (state) => companionOf(() => state);
      return { ...operation, account };
    });
    if (second !== undefined) await this.#change(second);
    return this.#accountStateIn(changed);
  }

  /** Deletes a marker table unless its owner exists. */
  async #deleteOrphan(name: TableName): Promise<void> {
    const owner = { ...name, table: ownerOf(name.table) };
    await this.#change((state) => {
      const decision = decideDeleteTable(state, name, undefined);
      return findTable(state, owner) || decision instanceof Error ? undefined : decision;
    });
  }

  #keyArn({ region, kmsKeyId }: Omit<CreateDatabase, 'name'>): string {
    return kmsKeyArn({ region, accountId: this.accountId }, kmsKeyId);
  }
}
