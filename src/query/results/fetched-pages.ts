/** A page source whose start is deferred. */
import { ServiceError } from '../../base/errors.ts';
import { RunFailure } from '../../operators/api.ts';
import type { EncodedPage, PageRequest, PageSource } from './pages.ts';

/**
 * Resolves with the pages. If it fails or is cancelled before the statement has begun, it releases
 * what the statement holds.
 */
export type BeginPages = (signal: AbortSignal) => Promise<PageSource>;

/**
 * Pages of a statement that starts only after its objects have been fetched or its fragments have
 * been read. A cancel does not wait for that.
 */
export class FetchedPages implements PageSource {
  readonly #begin: BeginPages;
  readonly #cancelling = new AbortController();
  readonly #cancelled: Promise<never>;
  #begun: Promise<PageSource> | undefined;

  constructor(begin: BeginPages) {
    this.#begin = begin;
    this.#cancelled = new Promise((_, reject) => {
      const { signal } = this.#cancelling;
      const cancelled = () => reject(new RunFailure('cancelled', 'cancelled'));
      signal.addEventListener('abort', cancelled, { once: true });
    });
    // If no call waits for a page, the rejection must not count as unhandled.
    this.#cancelled.catch(() => {});
  }

  async page(request: PageRequest): Promise<EncodedPage> {
    this.#begun ??= this.#begin(this.#cancelling.signal);
    let source: PageSource;
    try {
      source = await Promise.race([this.#begun, this.#cancelled]);
    } catch (error) {
      if (error instanceof RunFailure || error instanceof ServiceError) throw error;
      throw new RunFailure('internal', String((error as Error).stack ?? error));
    }
    return await source.page(request);
  }

  cancel(): void {
    this.#cancelling.abort();
    this.#begun ??= this.#begin(this.#cancelling.signal);
    this.#begun.then(
      (source) => source.cancel(),
      () => {},
    );
  }
}
