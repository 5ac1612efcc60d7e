/** Runs a statement in another way if one of its scans gives up, which happens before any page. */
import { RunFailure } from '../../../scan/api.ts';
import type { EncodedPage, PageRequest, PageSource } from '../../results/pages.ts';

export class FallbackPages implements PageSource {
  #source: PageSource;
  #fallback: (() => PageSource) | undefined;

  constructor(first: PageSource, fallback: () => PageSource) {
    this.#source = first;
    this.#fallback = fallback;
  }

  async page(request: PageRequest): Promise<EncodedPage> {
    try {
      return await this.#source.page(request);
    } catch (error) {
      if (!(error instanceof RunFailure && error.kind === 'too-many')) throw error;
      if (this.#fallback === undefined) throw new RunFailure('cancelled', 'cancelled');
      this.#source = this.#fallback();
      return await this.#source.page(request);
    }
  }

  cancel(): void {
    this.#fallback = undefined;
    this.#source.cancel();
  }
}
