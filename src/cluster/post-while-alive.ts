/**
 * Sends a request that may take arbitrarily long, so that a timeout cannot detect failure. The
 * request is aborted when the peer is known to be down, for example from missed heartbeats.
 */
import { SHARD_WATCH_MS } from '../base/limits/cluster.ts';
import type { HttpPost, HttpPostResponse } from '../host/network/http-post.ts';
import type { Timers } from '../host/timers.ts';

/** Rejects if the response is incomplete, the signal is aborted, or `isAlive` returns false. */
export async function postWhileAlive(
  { post, timers }: { readonly post: HttpPost; readonly timers: Timers },
  request: { readonly url: string; readonly body: Uint8Array; readonly signal: AbortSignal },
  isAlive: () => boolean,
): Promise<HttpPostResponse> {
  const gone = new AbortController();
  const stopWatching = timers.every(SHARD_WATCH_MS, () => {
    if (!isAlive()) gone.abort(new Error(`${request.url} is silent`));
  });
  try {
    const ending = AbortSignal.any([request.signal, gone.signal]);
    return await post(request.url, request.body, ending);
  } finally {
    stopWatching();
  }
}
