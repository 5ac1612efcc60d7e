/**
 * Sends requests to processes that may take long to answer, so that silence on the connection says
 * nothing. The request is given up when the process is known to be gone, such as by its heartbeats.
 */
import { SHARD_WATCH_MS } from '../base/limits/cluster.ts';
import type { HttpAnswer, HttpPost } from '../host/http-post.ts';
import type { Timers } from '../host/timers.ts';

/** Rejects if the answer is not complete, the signal is aborted, or `isThere` returns false. */
export async function postWhileThere(
  { post, timers }: { readonly post: HttpPost; readonly timers: Timers },
  request: { readonly url: string; readonly body: Uint8Array; readonly signal: AbortSignal },
  isThere: () => boolean,
): Promise<HttpAnswer> {
  const gone = new AbortController();
  const stopWatching = timers.every(SHARD_WATCH_MS, () => {
    if (!isThere()) gone.abort(new Error(`${request.url} is silent`));
  });
  try {
    const ending = AbortSignal.any([request.signal, gone.signal]);
    return await post(request.url, request.body, ending);
  } finally {
    stopWatching();
  }
}
