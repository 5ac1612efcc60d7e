/**
 * Prepares the statements of a service, and has parts of them read:
 *
 *     one process       prepareStatement()                           parts: query workers
 *     in a cluster      prepareShared(), which brings hot rows       parts: all processes
 */
import { assertDefined } from '../../../base/assert.ts';
import type { Caller } from '../../../base/caller.ts';
import type { Catalog } from '../../../catalog/api.ts';
import type { Clock } from '../../../host/clock.ts';
import type { Logger } from '../../../host/logger.ts';
import type { Timers } from '../../../host/timers.ts';
import type { MagneticStore } from '../../../magnetic/api.ts';
import type { MemoryStore } from '../../../memory/api.ts';
import {
  type FragmentResult,
  type FragmentsRequest,
  type ObjectCache,
  type Others,
  type Overlaps,
  type RemoteFragmentMetrics,
  RunFailure,
  type Sharing,
  SIZE_THRESHOLDS,
  type SizeThresholds,
  sendFragments,
} from '../../../scan/api.ts';
import type { PlannedQuery } from '../prepare/plan-statement.ts';
import {
  type PreparedStatement,
  prepareShared,
  prepareStatement,
  type StatementDeps,
} from '../prepare/prepare-statement.ts';
import { RowsElsewhere } from '../prepare/rows-elsewhere.ts';
import { StatementForms } from '../prepare/statement-forms.ts';
import type { QueryPool } from '../run/worker-pool.ts';
import { errorOfFailure } from './client-errors.ts';
import type { QueryMetrics } from './metrics.ts';

export interface PreparerOptions {
  readonly catalog: Catalog;
  readonly memory: MemoryStore;
  readonly magnetic: MagneticStore;
  /** Decoded objects. Without them SQL reads all objects. */
  readonly objectCache?: ObjectCache;
  /** Tells hot rows apart from those of objects that share times with them. */
  readonly rivals?: Overlaps;
  readonly room: QueryPool;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly metrics: QueryMetrics;
  /** Reads parts in this process. Without it SQL reads the objects that a range of times cuts. */
  readonly readFragments?: Others['readHere'];
  /**
   * The most bytes of groups that query workers make of parts of a statement. Without it one worker
   * reads all that a kernel has to read here.
   */
  readonly groupsBytesMax?: number;
  /** The default is SIZE_THRESHOLDS. */
  readonly thresholds?: SizeThresholds;
  /** The other processes of the cluster; absent if there is only one process. */
  readonly shared?: {
    readonly others: Others;
    readonly sharing: Sharing;
    readonly metrics: RemoteFragmentMetrics;
  };
}

export interface StatementRequest {
  readonly sql: string;
  readonly caller: Caller;
  /** The database of tables that are named without one. */
  readonly schema?: string | undefined;
}

export type LocalFragmentsRequest = Pick<FragmentsRequest, 'parts' | 'account'>;

/**
 * What was read of each part; undefined if there are too many groups. A promise of it settles when
 * nothing in this process reads the parts any more.
 */
type ReadParts = readonly FragmentResult[] | undefined;

export class StatementPreparer {
  readonly #options: PreparerOptions;
  readonly #parts: Omit<StatementDeps, 'catalog' | 'caller'>;

  constructor(options: PreparerOptions) {
    this.#options = options;
    const { shared, room, groupsBytesMax, thresholds = SIZE_THRESHOLDS } = options;
    const cellsMin = thresholds.parallelCellsMin;
    this.#parts = {
      ...options,
      forms: new StatementForms(),
      plans: options.metrics.plans,
      readsFragments: shared !== undefined || options.readFragments !== undefined,
      ...(shared && { sharing: shared.sharing }),
      ...(groupsBytesMax && { readers: { threads: room.workers, groupsBytesMax, cellsMin } }),
    };
  }

  /**
   * Prepares a statement with the rows of this process. Beside other queries one thread reads each
   * statement. To divide it would take more processor time, and make the others wait.
   */
  prepare(request: StatementRequest, isBusy: boolean): PreparedStatement {
    return prepareStatement(request.sql, this.#partsFor(request, isBusy));
  }

  /** Prepares a statement in a cluster, with hot rows that are as new as it has to see. */
  prepareShared(
    request: StatementRequest,
    signal: AbortSignal,
    isBusy: boolean,
  ): Promise<PreparedStatement> {
    return this.#shared(request, signal, this.#partsFor(request, isBusy));
  }

  /** Opens the scans of a planned statement again, for one thread that reads all. */
  async openAlone(
    planned: PlannedQuery,
    request: StatementRequest,
    signal: AbortSignal,
  ): Promise<PreparedStatement> {
    const { sharing: _, ...alone } = this.#partsFor(request, true);
    if (this.#options.shared === undefined) return prepareStatement(request.sql, alone, planned);
    return await this.#shared(request, signal, alone, planned);
  }

  #partsFor({ caller, schema }: StatementRequest, isBusy: boolean): StatementDeps {
    const catalog = this.#options.catalog.forAccount(caller.accountId);
    if (!isBusy) return { ...this.#parts, catalog, caller, schema };
    const { readers: _, ...undivided } = this.#parts;
    return { ...undivided, catalog, caller, schema };
  }

  async #shared(
    { sql, caller }: StatementRequest,
    signal: AbortSignal,
    parts: StatementDeps,
    planned?: PlannedQuery,
  ): Promise<PreparedStatement> {
    const { others, metrics } = assertDefined(this.#options.shared, 'a cluster');
    const due = await others.pass();
    const sending = { ...this.#options, others, due, metrics, signal, account: caller.accountId };
    let prepared: PreparedStatement | undefined;
    try {
      prepared = await prepareShared(sql, parts, new RowsElsewhere(sending), planned);
    } catch (error) {
      if (!signal.aborted) throw error;
    }
    // If the client has gone, the statement ends here, because no run exists yet that would.
    if (prepared !== undefined && !signal.aborted) return prepared;
    if (prepared?.kind === 'query') prepared.release();
    throw errorOfFailure(new RunFailure('cancelled', ''), '');
  }

  /** Has other processes read parts, or query workers if there are none. */
  async send(request: LocalFragmentsRequest, signal: AbortSignal): Promise<ReadParts> {
    const { shared } = this.#options;
    if (shared === undefined) return await this.read(request, signal);
    const deps = { ...this.#options, ...shared, due: new Map(), account: request.account };
    const sent = await sendFragments(request.parts, deps, signal);
    return sent.kind === 'read' ? sent.rows : undefined;
  }

  /** Has query workers of this process read parts whose sources are open. */
  async read(request: LocalFragmentsRequest, signal: AbortSignal): Promise<ReadParts> {
    const read = assertDefined(this.#options.readFragments, 'a reader of parts');
    const answer = await read({ ...request, due: new Map() }, signal);
    if (answer.kind === 'refused') throw new RunFailure('user', answer.text);
    return answer.kind === 'read' ? answer.parts : undefined;
  }
}
