/**
 * Executes mutations (DELETE, UNDELETE, UPDATE, UNDO IMPORT). Each affected object gets a deletion
 * list or is rewritten, and a single record commits the new objects to all tiles, also to those of
 * the table's markers and downsampled views.
 *
 *   hot rows of the affected tiles ─► sealed, as under memory pressure
 *   each object that may match ─► its outcome (table-mutation.ts)
 *   all outcomes known ─► commit ──(objects replaced concurrently)──► recompute those, retry
 *
 * Offloaded tiles are read from their manifests, of which only those that change are inlined.
 *
 * Background maintenance continues between the steps. Nothing is visible before the commit, and a
 * crash leaves only unreferenced objects.
 *
 * Rows written while the statement runs may be ordered before or after it. An INSERT that had not
 * committed when it began is ordered after it, as a whole. If that is impossible, the mutation
 * waits for the INSERT and begins again.
 */
import type { TableId } from '../../base/brand.ts';
import { RowsLocked, type ServiceError, validation } from '../../base/errors.ts';
import { METADATA_RECORD_BYTES_MAX } from '../../base/limits/substrate.ts';
import { CHANGE_REPEATED_MS_MAX, CHANGE_TRIES_MAX } from '../../base/limits/write.ts';
import { quotedName } from '../../base/text/sql-quotes.ts';
import { batchOf, type CatalogState, untilInsertsEnd } from '../../catalog/api.ts';
import type { ReachCrashPoint } from '../../maintenance/crash-points.ts';
import { inlineManifest } from '../../maintenance/offload/inline-manifest.ts';
import {
  busyError,
  type Decision,
  TableMutation,
  type TableMutationOptions,
  tooLargeError,
} from '../../mutations/table-mutation.ts';
import { keptWritingError } from '../../mutations/type-change.ts';
import type { ChangeRows, MutationResult, RowsChange } from '../../query/execute/api.ts';
import { deletedRowsOf, firstMutationId, newMutationId } from '../../transactions/mutation-id.ts';

/** Runs `work` while the writes to a table wait. `id` must be that of no other statement. */
export type PausingWrites = <T>(
  pause: { readonly id: string; readonly table: TableId },
  work: () => Promise<T>,
) => Promise<T>;

export interface RowChangesOptions extends TableMutationOptions {
  readonly reached: ReachCrashPoint;
  /** Resolves when all other members have caught up with the metadata log. */
  readonly catalogBarrier: () => Promise<void>;
  /** Without it, a change of type succeeds only if nothing is written for a moment. */
  readonly pausingWrites?: PausingWrites;
}

/** The second attempt converts what was written during the first, which leaves little for a pause. */
const UNPAUSED_TRIES = 2;

export function rowChanges(options: RowChangesOptions): ChangeRows {
  const run = async (changes: Changes, signal: AbortSignal, partOf?: string) => {
    for (let tries = 1; ; tries++) {
      try {
        return await new Mutation(options, changes, signal, partOf).run();
      } catch (error) {
        const isLocked = error instanceof RowsLocked && tries < CHANGE_TRIES_MAX;
        if (!(isLocked && (await untilInsertsEnd(options, error.inserts)))) throw error;
      }
    }
  };
  return async (change, signal) => {
    const { caller, execute, queryId, id, companions = [] } = change;
    const others = companions.map((each): RowsChange => ({ ...each, caller, execute, queryId }));
    if (options.catalog.compatibility.allows('batches'))
      return await run([change, ...others], signal);
    // Version 0.5.0 needs a commit for each table.
    const result = await run([change], signal);
    for (const other of others) {
      const own = id && `${id} ${other.table.view ? other.table.id : 'markers'}`;
      await run([{ ...other, id: own }], signal, result.mutationId).catch((error: Error) => {
        throw companionUnchanged(other, error);
      });
    }
    return result;
  };
}

/** The first gives the statement its result. */
type Changes = readonly [RowsChange, ...RowsChange[]];

class Mutation {
  readonly #options: RowChangesOptions;
  readonly #change: RowsChange;
  readonly #tables: readonly TableMutation[];
  /** The id of a committed mutation that this one completes. It may then find nothing. */
  readonly #partOf: string | undefined;
  /** A mutation with the same ID committed after this time is a retry of this statement. */
  readonly #sinceMs: number;
  /** Whether a commit is in doubt. This stays true only if the server stops during the commit. */
  #isCommitting = false;

  constructor(options: RowChangesOptions, changes: Changes, signal: AbortSignal, partOf?: string) {
    this.#options = options;
    [this.#change] = changes;
    this.#partOf = partOf;
    this.#sinceMs = options.clock.nowMs() - CHANGE_REPEATED_MS_MAX;
    const isDone = (state: CatalogState) => this.#earlierResult(state) !== undefined;
    this.#tables = changes.map((change) => new TableMutation(options, change, { signal, isDone }));
  }

  async run(): Promise<MutationResult> {
    const { catalog, reached, catalogBarrier } = this.#options;
    const earlier = this.#earlierResult(catalog.state);
    if (earlier !== undefined) return earlier;
    let decisions: readonly Decision[] = [];
    try {
      this.#checkMembers();
      for (const table of this.#tables) table.checkTargets(catalog.state);
      this.#checkReverted(catalog.state);
      decisions = await this.#decided();
      reached('change: recorded');
      await catalogBarrier();
      return decisions[0]!.result;
    } finally {
      if (!this.#isCommitting)
        for (const [at, table] of this.#tables.entries()) table.end(decisions[at]);
    }
  }

  /** A change of type first converts what is stored, and makes writes wait only for the rest. */
  async #decided(): Promise<readonly Decision[]> {
    const { pausingWrites } = this.#options;
    const { typeChange, queryId: id, table } = this.#change;
    const attempts = () => this.#attempts(CHANGE_TRIES_MAX);
    const decisions =
      typeChange === undefined || pausingWrites === undefined
        ? await attempts()
        : ((await this.#attempts(UNPAUSED_TRIES)) ??
          (await pausingWrites({ id, table: table.id }, attempts)));
    if (decisions === undefined) throw typeChange ? keptWritingError() : busyError();
    return decisions;
  }

  /** Resolves with undefined if none of them has committed. */
  async #attempts(count: number): Promise<readonly Decision[] | undefined> {
    let decisions: readonly Decision[] | undefined;
    for (let tries = 0; tries < count && decisions === undefined; tries++) {
      if (tries === 0 || this.#change.typeChange)
        for (const table of this.#tables) await table.sealHotRows();
      decisions = await this.#options.magnetic.manifests.reading(async () => {
        for (const table of this.#tables) await table.computeOutcomes();
        return await this.#commit();
      });
    }
    return decisions;
  }

  /** The result of an earlier attempt of the same statement, if one has been committed. */
  #earlierResult({ changes }: CatalogState): MutationResult | undefined {
    const { id } = this.#change;
    if (id === undefined) return undefined;
    const done = changes.findLast((change) => change.id === id && change.atMs > this.#sinceMs);
    if (done === undefined) return undefined;
    const { rows, restoredRows = 0, mutationId = firstMutationId(this.#change) } = done;
    return { rows, restoredRows, mutationId };
  }

  /** Resolves with undefined after a conflict, or if there are objects whose outcome is not known. */
  async #commit(): Promise<readonly Decision[] | undefined> {
    let decisions: readonly Decision[] | undefined;
    const isCommitted = await this.#options.catalog.commit((state) => {
      // Being called again means that the previous record was not committed.
      this.#isCommitting = false;
      decisions = this.#decide(state);
      if (decisions === undefined || decisions.some(({ offloaded }) => offloaded)) return undefined;
      const whole = batchOf(decisions.flatMap(({ record }) => record ?? []));
      if (whole && Buffer.byteLength(JSON.stringify(whole)) > METADATA_RECORD_BYTES_MAX)
        throw tooLargeError();
      this.#isCommitting = whole !== undefined;
      return whole;
    });
    this.#isCommitting = false;
    for (const manifest of decisions?.flatMap(({ offloaded = [] }) => offloaded) ?? [])
      await inlineManifest(this.#options, manifest);
    return isCommitted || decisions?.every(({ record }) => !record) ? decisions : undefined;
  }

  #decide(state: CatalogState): readonly Decision[] | undefined {
    const earlier = this.#earlierResult(state);
    if (earlier !== undefined) return [{ result: earlier, record: undefined }];
    this.#checkReverted(state);
    const mutationId = this.#partOf ?? newMutationId(state, this.#change);
    const atMs = this.#options.clock.nowMs();
    const decisions = this.#tables.map((table) => table.decide(state, { mutationId, atMs }));
    if (!decisions.every((each) => each !== undefined)) return undefined;
    if (!this.#partOf && decisions.every(({ isEmpty }) => isEmpty)) this.#tables[0]!.checkErased();
    return decisions;
  }

  /** Throws ValidationException if no table has the rows of the mutation that is to be undone. */
  #checkReverted(state: CatalogState): void {
    const { clock, keepDeletedMs = Number.POSITIVE_INFINITY } = this.#options;
    const { reverts } = this.#change;
    if (reverts === undefined || this.#partOf) return;
    // Expired rows are removed tile by tile, so those that are left may be only a part.
    const isKept = deletedRowsOf(state, this.#change).some(
      ({ mutationId, atMs }) => mutationId === reverts && atMs > clock.nowMs() - keepDeletedMs,
    );
    if (isKept) return;
    throw validation(
      `Mutation '${reverts}' has no deleted rows in this table: the id is unknown, or its rows have ` +
        'expired or been restored already. SHOW MUTATIONS lists what can be undone.',
    );
  }

  #checkMembers(): void {
    const feature = this.#change.kind === 'set-data-type' ? 'type-changes' : 'mutations';
    this.#options.catalog.compatibility.require(feature);
  }
}

function companionUnchanged({ name, table }: RowsChange, cause: Error): ServiceError {
  return validation(
    `The rows were changed, but not their ${table.view ? 'view' : 'markers'}. Repeat the statement for ` +
      `${quotedName(name.database)}.${quotedName(name.table)}, where it failed: ${cause.message}`,
  );
}
