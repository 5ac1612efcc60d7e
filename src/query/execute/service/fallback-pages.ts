/**
 * A source of result pages that switches to a second run of the statement if the first *gives up*.
 * A run gives up by resolving its first page with undefined, so no row is ever returned twice.
 * statement-pages.ts uses this when an operator exceeds a limit, and early-failures.ts after
 * certain errors.
 */

import { RunFailure } from '../../../operators/api.ts';
import type { Attempt, EncodedPage, PageRequest, PageSource } from '../../results/pages.ts';

export class FallbackPages implements PageSource {
  readonly #first: Attempt;
  readonly #fallback: () => PageSource;
  #second: PageSource | undefined;
  #isCancelled = false;

  constructor(first: Attempt, fallback: () => PageSource) {
    this.#first = first;
    this.#fallback = fallback;
  }

  async page(request: PageRequest): Promise<EncodedPage> {
    const page = await (this.#second ?? this.#first).page(request);
    if (page !== undefined) return page;
    if (this.#isCancelled) throw new RunFailure('cancelled', 'cancelled');
    this.#second = this.#fallback();
    return await this.#second.page(request);
  }

  cancel(): void {
    this.#isCancelled = true;
    (this.#second ?? this.#first).cancel();
  }
}
