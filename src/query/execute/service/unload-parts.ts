/**
 * Lets several worker processes write the files of an UNLOAD. Each runs a *subplan*, the query for
 * a share of the rows. A subplan may run twice if it is retried, so its files do not go straight to
 * the user's bucket. The worker hands them over in the cluster's own object store (writePart). The
 * member, the process that has received the statement, then copies the files of one successful
 * attempt of each subplan (PartPages).
 *
 *     worker   subplan ─► files ─► the cell's object store
 *     member                              └─► local file ─► unload-pages.ts ─► the bucket
 */

import { assert, assertDefined } from '../../../base/assert.ts';
import { allEnded } from '../../../base/concurrency/all-ended.ts';
import { UNLOAD_UPLOADS_MAX } from '../../../base/limits/unload.ts';
import type { Handover, MagneticStore } from '../../../magnetic/api.ts';
import {
  type Exchange,
  type FragmentResult,
  type HandedFile,
  RunFailure,
  type Subplan,
} from '../../../operators/api.ts';
import type { PhysicalPlan } from '../../physical/physical-plan.ts';
import type { ResultFile } from '../../results/files/files-task.ts';
import { checkPartitions } from '../../results/files/result-files.ts';
import type { Attempt, EncodedPage, PageSource } from '../../results/pages.ts';

const WHOLE = { rowsMax: Number.POSITIVE_INFINITY, bytesMax: Number.POSITIVE_INFINITY };
/** The member fetches no further file for a page that has this size. */
const PAGE_BYTES = 256 * 1024 * 1024;

/**
 * Runs a subplan of an UNLOAD, and uploads its files to the object store. Resolves with their list,
 * or with undefined if the subplan gives up. It settles only after its sources are no longer being
 * read.
 */
export async function writePart(
  subplan: Subplan,
  start: (plan: PhysicalPlan, release: () => void) => Attempt,
  { handed }: MagneticStore,
  signal: AbortSignal,
): Promise<FragmentResult | undefined> {
  const { program } = subplan;
  const { handover, plan } = assertDefined(subplan.files, 'files');
  assert('text' in program, 'only SQL writes files');
  const root = { ...subplan, kind: 'sql', text: program.text } as const;
  let release = (): void => {};
  const ended = new Promise<void>((resolve) => {
    release = resolve;
  });
  const run = start({ ...(plan as Omit<PhysicalPlan, 'root'>), root }, release);
  const cancel = (): void => run.cancel();
  signal.addEventListener('abort', cancel, { once: true });
  const files: HandedFile[] = [];
  try {
    for (let page = await run.page(WHOLE); page; page = await run.page(WHOLE)) {
      for (const { path, ...file } of page.files?.finished ?? [])
        if (file.rows > 0) files.push({ ...file, key: await handed.put(handover, path) });
      signal.throwIfAborted();
      if (page.last)
        return { blocks: [], tiles: [], files: files.splice(0), readings: page.readings };
    }
    return undefined;
  } finally {
    signal.removeEventListener('abort', cancel);
    cancel();
    await ended;
    // After a success, splice() has emptied the list, so this deletes only the files of a failure.
    await handed.delete(files.map(({ key }) => key));
  }
}

/** Returns where the subplans of these exchanges put their files, if they write any. */
export function handoverOf(exchanges: readonly Exchange[]): Handover | undefined {
  const first = exchanges[0]?.fragments[0];
  return first?.kind === 'subplan' ? first.files?.handover : undefined;
}

/**
 * Downloads the files of subplans, a few for each page. The pages have the same form as those of an
 * UNLOAD that runs in one thread (results/files/result-files.ts).
 */
export class PartPages implements PageSource {
  readonly #files: readonly HandedFile[];
  readonly #magnetic: MagneticStore;
  readonly #release: () => void;
  /** The local files of the last two pages. Those of earlier pages have been deleted. */
  readonly #pages: (readonly ResultFile[])[] = [];
  #next = 0;
  #fetching: Promise<unknown> = Promise.resolve();
  #closed: Promise<void> | undefined;

  constructor(files: readonly HandedFile[], magnetic: MagneticStore, release: () => void) {
    checkPartitions(new Set(files.map(({ directory }) => directory)));
    this.#files = files;
    this.#magnetic = magnetic;
    this.#release = release;
  }

  async page(): Promise<EncodedPage> {
    if (this.#closed !== undefined) throw new RunFailure('cancelled', 'cancelled');
    const { length } = this.#files;
    const page = { rows: new Uint8Array(), rowCount: 0, progress: this.#next / length };
    if (this.#next === length) return await this.#close().then(() => ({ ...page, last: true }));
    const fetching = this.#fetch();
    this.#fetching = fetching.catch(() => {});
    const files = { finished: await fetching, isComplete: this.#next === length };
    return { ...page, last: false, files };
  }

  cancel(): void {
    // A failure is ignored, because the server removes leftover files when it next starts.
    this.#close().catch(() => {});
  }

  async #fetch(): Promise<readonly ResultFile[]> {
    await this.#discard(this.#pages.splice(0, this.#pages.length - 1));
    const page: (HandedFile & ResultFile)[] = [];
    let bytes = 0;
    for (const file of this.#files.slice(this.#next, this.#next + UNLOAD_UPLOADS_MAX)) {
      if (bytes < PAGE_BYTES) page.push({ ...file, path: this.#magnetic.newStagingPath() });
      bytes += file.bytes;
    }
    this.#next += page.length;
    this.#pages.push(page);
    await allEnded(page.map(({ key, path }) => this.#magnetic.handed.fetch(key, path)));
    return page;
  }

  #close(): Promise<void> {
    this.#closed ??= this.#fetching.then(() => this.#discard(this.#pages)).finally(this.#release);
    return this.#closed;
  }

  async #discard(pages: readonly (readonly ResultFile[])[]): Promise<void> {
    for (const { path } of pages.flat()) await this.#magnetic.discard(path);
  }
}
