/** Runs the exchanges of a physical plan, in other processes and in the local query workers. */

import { assertDefined } from '../../../base/assert.ts';
import {
  type Exchange,
  type FragmentResult,
  type FragmentsRequest,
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
  /** Receives the time that the exchanges to threads, and those to processes, have taken. */
  readonly onRun?: ((to: Exchange['to'], ms: number) => void) | undefined;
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
  const run = async (to: Exchange['to']): Promise<void> => {
    const own = exchanges.filter((exchange) => exchange.to === to);
    if (own.length === 0) return;
    const startMs = options.clock.elapsedMs();
    const request = { fragments: own.flatMap(({ fragments }) => fragments), account };
    const read = await (to === 'threads' ? readHere : send)(request, both, options);
    onRun?.(to, options.clock.elapsedMs() - startMs);
    const left = [...(read ?? [])];
    for (const each of read ? own : []) results.set(each, left.splice(0, each.fragments.length));
  };
  const work = [run('processes'), run('threads')];
  try {
    await Promise.all([...work, fetched]);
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
