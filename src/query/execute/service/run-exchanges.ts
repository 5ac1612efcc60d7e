/** Runs the exchanges of a physical plan, in other processes and in the local query workers. */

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
  /** Resolves when the root has its files. Fragments fetch their own meanwhile. */
  readonly fetched: Promise<void> | undefined;
  readonly signal: AbortSignal;
  /** Exchanges that run together, to threads or to processes, are reported with the same time. */
  readonly onRun?: ((exchange: Exchange, ms: number) => void) | undefined;
}

type Results = readonly FragmentResult[] | undefined;

/**
 * Resolves with undefined if a fragment gives up. It settles only after all local reads of the
 * fragments have stopped.
 */
export async function runExchanges(
  exchanges: readonly Exchange[],
  { account, fetched, signal, onRun }: ExchangeRun,
  options: PreparerOptions,
): Promise<ExchangeResults | undefined> {
  const ending = new AbortController();
  const both = AbortSignal.any([signal, ending.signal]);
  const results = new Map<Exchange, readonly FragmentResult[]>();
  /** `sent` has what is run for these exchanges, which all go the same way. */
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
