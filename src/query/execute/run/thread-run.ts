/**
 * Runs a statement or fragment inside a thread. The run opens on the first page request, produces
 * its pages sequentially, and is closed once.
 *
 *   sql      the engine reads tiles, and the groups of kernels, as tables ──┐
 *   groups   the groups of a kernel, in order ──────────────────────────────┼─► pages
 *   rows     rows of tiles as they are ─────────────────────────────────────┘
 *   metrics  the response to PromQL or a remote read, in one page
 *   part     a fragment's groups or rows, in one page
 */

import { sumOf } from '../../../base/arithmetic.ts';
import { assertDefined } from '../../../base/assert.ts';
import { renderSql } from '../../../base/sql-template.ts';
import { EngineError, type ResultStream, type ScanSource } from '../../../engine/api.ts';
import { movableCopy } from '../../../host/thread-messages.ts';
import { nextTurn } from '../../../host/timers.ts';
import { fetchObject, type PinObject } from '../../../magnetic/api.ts';
import { EvaluationError, responseOf, resultRowsOf } from '../../../promql/api.ts';
import {
  type Fragment,
  type GroupsFragment,
  type GroupsSource,
  type OpenTile,
  openNeededRows,
  openRows,
  type ReadContext,
  type ReadingThread,
  type ReadRequest,
  RunFailure,
  type RunFailureKind,
  readFragment,
  readGroups,
  StreamedScanSource,
  TileScanSource,
} from '../../../scan/api.ts';
import { queryErrorText } from '../../analyse/api.ts';
import type { FilesLocation } from '../../results/files/files-task.ts';
import { ResultFiles } from '../../results/files/result-files.ts';
import type { SparePages } from '../../results/page-buffer.ts';
import { PageWriter } from '../../results/page-encoder.ts';
import type { EncodedPage, PageRequest, PageSource } from '../../results/pages.ts';
import { DirectStream } from './direct-stream.ts';
import { nearBins } from './scan-placement.ts';
import type { GroupsStatement, RowsStatement, SqlStatement, Statement, Work } from './statement.ts';

export type PageResult =
  | { readonly kind: 'page'; readonly page: EncodedPage }
  | { readonly kind: 'failed'; readonly failure: RunFailureKind; readonly text: string };

/** Resources shared by all runs of a thread. */
export interface RunningThread extends ReadingThread {
  /** Memory of large pages for reuse; absent if all pages are small. */
  readonly pages?: SparePages;
  /** Where UNLOAD writes its files; absent in threads that do not run it. */
  readonly files?: FilesLocation;
}

const CLOSED = 'closed';
const NO_ROWS = new Uint8Array();

export class ThreadRun {
  readonly #thread: RunningThread;
  readonly #work: Work;
  readonly #scanIds: number[] = [];
  readonly #sources: { readonly rowsRead: number }[] = [];
  readonly #streams: StreamedScanSource[] = [];
  /** The number of rows of the tiles that are open, and of the objects that are streamed. */
  #rows = 0;
  #stream: ResultStream | undefined;
  #pages: PageWriter | ResultFiles | undefined;
  readonly #reading: Interruption;
  #working: Promise<PageResult> | undefined;

  /** With `pinObject`, the run pins each object when it reads it. */
  constructor(thread: RunningThread, work: Work, pinObject?: PinObject) {
    this.#reading = new Interruption(pinObject);
    this.#thread = thread;
    this.#work = work;
  }

  page(request: PageRequest): Promise<PageResult> {
    this.#working = this.#page(request);
    return this.#working;
  }

  /** Interrupts the run and releases all that it holds in the thread. */
  async close(): Promise<void> {
    this.#reading.interrupt();
    this.#stream?.interrupt();
    await this.#working;
    if (this.#pages instanceof ResultFiles) await this.#pages.close();
    await this.#stream?.close();
    for (const stream of this.#streams) await stream.close();
    for (const id of this.#scanIds) this.#thread.engine?.dropScan(id);
  }

  async #page(request: PageRequest): Promise<PageResult> {
    try {
      const work = this.#work;
      if (!('types' in work)) {
        return { kind: 'page', page: await this.#read(work) };
      }
      if (work.kind === 'metrics') {
        const rows = movableCopy(await responseOf(work.task, this.#thread, this.#reading));
        return { kind: 'page', page: { rows, rowCount: 1, last: true, progress: 1 } };
      }
      if (this.#pages === undefined) {
        this.#stream =
          work.kind === 'sql'
            ? await this.#sql(work)
            : new DirectStream(await this.#directSource(work), work.result);
        this.#pages = this.#pagesOf(work, this.#stream);
      }
      const page = await this.#pages.next(request);
      return { kind: 'page', page: { progress: this.#progress, ...page } };
    } catch (thrown) {
      const error = this.#streams.find(({ failure }) => failure !== undefined)?.failure ?? thrown;
      if (error instanceof EngineError) return failed(error);
      if (error instanceof EvaluationError)
        return { kind: 'failed', failure: 'user', text: error.message };
      if (error instanceof RunFailure) {
        return { kind: 'failed', failure: error.kind, text: error.message };
      }
      return { kind: 'failed', failure: 'internal', text: String((error as Error).stack ?? error) };
    }
  }

  async #read(part: ReadRequest): Promise<EncodedPage> {
    const read = await readFragment(part, this.#thread, this.#reading);
    return { rows: NO_ROWS, rowCount: 0, last: true, progress: 1, ...(read && { read }) };
  }

  #pagesOf({ types, files }: Statement, stream: ResultStream): PageWriter | ResultFiles {
    if (files === undefined) return new PageWriter(stream, types, this.#thread.pages);
    const location = assertDefined(this.#thread.files, 'a directory for files');
    return new ResultFiles(stream, files, { types, location, turn: () => this.#reading.turn() });
  }

  #directSource(statement: GroupsStatement | RowsStatement): Promise<ScanSource> {
    const isLimited = statement.result.limit !== undefined;
    if (statement.kind === 'rows') return this.#source(statement.scan);
    return isLimited ? this.#groups(statement) : this.#groupsOf(statement.scan);
  }

  async #sql({
    sql,
    scans,
    streams = [],
    metrics = [],
    isLarge = false,
    threadBytes = 0,
  }: SqlStatement): Promise<ResultStream> {
    const engine = assertDefined(this.#thread.engine, 'an engine');
    const ids = new Map<number, number>();
    const add = (scanId: number, source: ScanSource): void => {
      const id = engine.addScan(source);
      ids.set(scanId, id);
      this.#scanIds.push(id);
    };
    for (const part of scans) add(part.scanId, await this.#source(part));
    for (const task of metrics)
      add(task.rows!.scanId, await resultRowsOf(task, this.#thread, this.#reading));
    for (const scan of streams) {
      const source = this.#counted(new StreamedScanSource(scan, this.#reading));
      this.#streams.push(source);
      this.#rows += sumOf(scan.objects, ({ rows }) => rows);
      add(scan.scanId, source);
    }
    const tableOf = (scanId: number) =>
      engine.tableOf(assertDefined(ids.get(scanId), 'a scan of the text'));
    const options = { signal: this.#reading.signal, isLarge, threadBytes };
    return await engine.run(renderSql(sql, tableOf), options);
  }

  async #source(part: Fragment): Promise<ScanSource> {
    if ('kernel' in part) return await this.#groupsOf(part);
    const tiles = this.#opened(await openNeededRows(part, this.#thread, this.#reading));
    return this.#counted(new TileScanSource(part, tiles));
  }

  /** Reads only the newest or oldest bins if these have all groups that the result needs. */
  async #groups({ scan, result }: GroupsStatement): Promise<GroupsSource> {
    for (const { part, groupsWanted } of nearBins(scan, result)) {
      const near = await this.#groupsOf(part);
      if ((near.rowsKnown ?? Number.POSITIVE_INFINITY) >= groupsWanted) return near;
    }
    return await this.#groupsOf(scan);
  }

  async #groupsOf(part: GroupsFragment): Promise<GroupsSource> {
    const tiles = this.#opened(await openRows(part.sources, this.#thread, this.#reading));
    return this.#counted(await readGroups({ fragment: part, tiles }, this.#thread, this.#reading));
  }

  #opened(tiles: readonly OpenTile[]): readonly OpenTile[] {
    for (const { reader } of tiles) this.#rows += reader.descriptor.statistics.rows;
    return tiles;
  }

  #counted<S extends { readonly rowsRead: number }>(source: S): S {
    this.#sources.push(source);
    return source;
  }

  get #progress(): number {
    let read = 0;
    for (const { rowsRead } of this.#sources) read += rowsRead;
    // Fragments were read completely before the first page.
    if (this.#rows === 0) return this.#sources.length === 0 ? 0 : 1;
    return Math.min(1, read / this.#rows);
  }
}

/** Interrupts a run: at its next yield to the event loop, or immediately inside the engine. */
class Interruption implements ReadContext {
  readonly fetch: ReadContext['fetch'];
  #isOver = false;
  #controller: AbortController | undefined;
  /** Rejects the fetches that are under way. */
  #stops: Set<(failure: RunFailure) => void> | undefined;

  constructor(pinObject: PinObject | undefined) {
    this.fetch = pinObject && ((key) => fetchObject(this.#interruptible(pinObject), key));
  }

  #interruptible(pinObject: PinObject): PinObject {
    this.#stops ??= new Set();
    const stops = this.#stops;
    return (key) => {
      if (this.#isOver) throw new RunFailure('cancelled', 'cancelled');
      const { fetch, release } = pinObject(key);
      const fetched = () =>
        new Promise<void>((resolve, reject) => {
          stops.add(reject);
          void Promise.resolve(fetch?.())
            .then(resolve, reject)
            .finally(() => stops.delete(reject));
        });
      return { fetch: fetched, release };
    };
  }

  async turn(): Promise<void> {
    await nextTurn();
    if (this.#isOver) throw new RunFailure('cancelled', 'cancelled');
  }

  /** Created lazily, because most runs in the main thread need no signal. */
  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    return this.#controller.signal;
  }

  interrupt(): void {
    this.#isOver = true;
    // Without a reason, abort() would create an exception with a stack trace for each run.
    this.#controller?.abort(CLOSED);
    for (const stop of this.#stops ?? []) stop(new RunFailure('cancelled', 'cancelled'));
  }
}

/** Converts an error of the engine to one in the terms of the query language. */
function failed(error: EngineError): PageResult {
  const { kind, message } = error;
  switch (kind) {
    case 'interrupted':
      return { kind: 'failed', failure: 'cancelled', text: message };
    case 'user':
      return { kind: 'failed', failure: 'user', text: queryErrorText(message) ?? message };
    default:
      return { kind: 'failed', failure: kind, text: String(error.stack ?? message) };
  }
}

/** Runs a small statement in the main thread (scan-placement.ts). */
export class InPlaceRun implements PageSource {
  readonly isImmediate = true;
  readonly #run: ThreadRun;
  readonly #release: () => void;
  readonly #inWorker: (() => PageSource) | undefined;
  /** Pages from a query worker, if the statement was too large for this thread. */
  #other: PageSource | undefined;
  #isOver = false;

  constructor(
    thread: RunningThread,
    statement: GroupsStatement | RowsStatement,
    { release, inWorker }: { readonly release: () => void; readonly inWorker?: () => PageSource },
  ) {
    this.#run = new ThreadRun(thread, statement);
    this.#release = release;
    this.#inWorker = inWorker;
  }

  async page(request: PageRequest): Promise<EncodedPage> {
    if (this.#other !== undefined) return await this.#other.page(request);
    if (this.#isOver) throw new RunFailure('cancelled', 'cancelled');
    const result = await this.#run.page(request);
    if (result.kind === 'failed' && result.failure === 'for-worker') {
      await this.#run.close();
      if (this.#isOver) throw new RunFailure('cancelled', 'cancelled');
      // From here on the other run releases the rows.
      this.#other = assertDefined(this.#inWorker, 'query workers')();
      return await this.#other.page(request);
    }
    if (result.kind === 'failed') {
      this.#end();
      throw new RunFailure(result.failure, result.text);
    }
    if (result.page.last) this.#end();
    return result.page;
  }

  cancel(): void {
    if (this.#other === undefined) this.#end();
    else this.#other.cancel();
  }

  #end(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    // close() waits for the page that is being made. After it nothing reads the rows any more.
    void this.#run.close().then(this.#release);
  }
}
