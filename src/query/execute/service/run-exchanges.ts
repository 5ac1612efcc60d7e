/**
 * Runs the *exchanges* of a physical plan. An exchange is the operator that distributes work: it
 * has a list of *fragments*, small plans that each read a share of the rows, and sends them to the
 * local query workers or to other processes.
 *
 * statement-pages.ts calls this file before it starts the rest of the plan, the *root*, in which
 * each exchange is then replaced with the results of its fragments.
 */

import { assertDefined } from '../../../base/assert.ts';
import {
  type Exchange,
  exchangesBelow,
  type FragmentResult,
  type FragmentsRequest,
  overPartitions,
  RunFailure,
} from '../../../operators/api.ts';
import { sendFragments, withTileImages } from '../../../scan/api.ts';
import type { PreparerOptions } from './statement-preparer.ts';

export type ExchangeResults = ReadonlyMap<Exchange, readonly FragmentResult[]>;

export interface ExchangeRun {
  readonly account: string;
  /**
   * Resolves when the files that the root reads have been fetched. That happens while the fragments
   * run.
   */
  readonly fetched: Promise<void> | undefined;
  readonly signal: AbortSignal;
  /**
   * Reports how long an exchange took. Those that go to threads run as one request and get the same
   * time, and so do those that go to processes.
   */
  readonly onRun?: ((exchange: Exchange, ms: number) => void) | undefined;
}

type Results = readonly FragmentResult[] | undefined;

/**
 * Resolves with the results of all exchanges, or with undefined if a fragment gives up because it
 * exceeds a limit. It settles only after all local reads of the fragments have stopped.
 */
export async function runExchanges(
  exchanges: readonly Exchange[],
  { account, fetched, signal, onRun }: ExchangeRun,
  options: PreparerOptions,
): Promise<ExchangeResults | undefined> {
  const ending = new AbortController();
  const both = AbortSignal.any([signal, ending.signal]);
  const results = new Map<Exchange, readonly FragmentResult[]>();
  /**
   * Sends the fragments of `sent` in one request, and stores the results under the corresponding
   * exchanges of `own`. All must go to threads, or all to processes.
   */
  const run = async (own: readonly Exchange[], sent = own): Promise<void> => {
    if (sent[0] === undefined) return;
    const startMs = options.clock.elapsedMs();
    const request = { fragments: sent.flatMap(({ fragments }) => fragments), account };
    const read = await (sent[0].to === 'threads' ? readHere : send)(request, both, options);
    const left = [...(read ?? [])];
    for (const [at, each] of (read ? own : []).entries()) {
      results.set(each, left.splice(0, sent[at]!.fragments.length));
      onRun?.(each, options.clock.elapsedMs() - startMs);
    }
  };
  const work = (['processes', 'threads'] as const).map((to) =>
    run(exchanges.filter((exchange) => exchange.to === to && !exchange.merging)),
  );
  try {
    await Promise.all([...work, fetched]);
    // A merging exchange reads the results of the exchanges below it, so it runs after them.
    for (const exchange of exchanges.filter(({ merging }) => merging)) {
      const below = exchangesBelow(exchange).map((each) => results.get(each));
      if (!below.every((each) => each !== undefined)) return undefined;
      await run([exchange], [overPartitions(exchange, below.flat())]);
    }
    return results.size === exchanges.length ? results : undefined;
  } catch (error) {
    ending.abort();
    await Promise.allSettled(work);
    throw error;
  }
}

type Request = Pick<FragmentsRequest, 'fragments' | 'account'>;

/**
 * Runs fragments in other processes, with copies of the in-memory rows that they read. A single
 * server runs them in its own query workers instead.
 */
async function send(
  request: Request,
  signal: AbortSignal,
  options: PreparerOptions,
): Promise<Results> {
  const { shared } = options;
  if (shared === undefined) return await readHere(request, signal, options);
  const deps = { ...options, ...shared, due: new Map(), account: request.account };
  const fragments = await withTileImages(
    { ...request, due: deps.due },
    shared.others.readHere,
    signal,
  );
  const sent = await sendFragments(fragments, deps, signal);
  return sent.kind === 'read' ? sent.rows : undefined;
}

/** Runs fragments in the query workers of this process. */
async function readHere(
  request: Request,
  signal: AbortSignal,
  { readFragments }: PreparerOptions,
): Promise<Results> {
  const read = assertDefined(readFragments, 'a reader of fragments');
  const response = await read({ ...request, due: new Map() }, signal);
  if (response.kind === 'refused') throw new RunFailure('user', response.text);
  return response.kind === 'read' ? response.results : undefined;
}
