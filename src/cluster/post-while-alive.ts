/**
 * Sends a request to a member or a worker. It may take arbitrarily long, so a timeout cannot detect
 * failure. It is aborted when the peer is known to be gone, from missed heartbeats or failed
 * probes.
 */
import { SHARD_WATCH_MS } from '../base/limits/cluster.ts';
import type { HttpPost, HttpPostResponse } from '../host/network/http-post.ts';
import type { Timers } from '../host/timers.ts';
import type { Peer } from './member-probes.ts';
import { MEMBER_TOKEN_HEADER } from './member-token.ts';

export interface PeerRequest {
  readonly peer: Peer;
  /** It includes the query string. */
  readonly path: string;
  readonly body: Uint8Array;
  readonly signal: AbortSignal;
}

/** Rejects if the response is incomplete, the signal is aborted, or `isAlive` returns false. */
export async function postWhileAlive(
  { post, timers }: { readonly post: HttpPost; readonly timers: Timers },
  { peer: { url, token }, path, body, signal }: PeerRequest,
  isAlive: () => boolean,
): Promise<HttpPostResponse> {
  const gone = new AbortController();
  const stopWatching = timers.every(SHARD_WATCH_MS, () => {
    if (!isAlive()) gone.abort(new Error(`${url} is silent`));
  });
  try {
    const headers = token === undefined ? {} : { [MEMBER_TOKEN_HEADER]: token };
    return await post(`${url}${path}`, body, AbortSignal.any([signal, gone.signal]), { headers });
  } finally {
    stopWatching();
  }
}
