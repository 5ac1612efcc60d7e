/**
 * Probes the ports of members and workers (host/network/probes.ts).
 *
 *   POST <process>/member/probe?name=a1  ──►  `ready`, `unready` or `unreachable`
 *
 * A process with another name answers `unreachable`, because the advertised address is wrong.
 */
import type { HttpPost } from '../host/network/http-post.ts';
import { type ProbeOutcome, Probes } from '../host/network/probes.ts';
import type { Timers } from '../host/timers.ts';

export const MEMBER_PROBE_PATH = '/member/probe';

const NO_BODY = new Uint8Array(0);

/** A member or a worker, as its heartbeats describe it. */
export interface Peer {
  readonly name: string;
  /** Its address for other processes: `http://host:port`. */
  readonly url: string;
  /** See member-token.ts. Releases up to 0.6.0 have none, and answer no probes. */
  readonly token?: string | undefined;
}

export interface MemberProbesOptions {
  readonly post: HttpPost;
  readonly timers: Timers;
  readonly timeoutMs: number;
  readonly peers: () => readonly Peer[];
}

export class MemberProbes {
  readonly #probes: Probes;

  constructor({ post, timers, timeoutMs, peers }: MemberProbesOptions) {
    this.#probes = new Probes({
      timers,
      timeoutMs,
      targets: () => peers().flatMap((peer) => (peer.token === undefined ? [] : targetOf(peer))),
      async send(url, signal) {
        const answer = `${(await post(url, NO_BODY, signal, { use: 'probe' })).body}`;
        return answer === 'ready' || answer === 'unready' ? answer : 'unreachable';
      },
    });
  }

  outcomeOf(peer: Peer): ProbeOutcome {
    return this.#probes.outcomeOf(targetOf(peer));
  }

  reaches(peer: Peer): boolean {
    return this.outcomeOf(peer) !== 'unreachable';
  }

  stop(): void {
    this.#probes.stop();
  }
}

/** The fragment is not sent. It keeps a restarted process from inheriting an earlier outcome. */
function targetOf({ name, url, token }: Peer): string {
  return `${url}${MEMBER_PROBE_PATH}?name=${encodeURIComponent(name)}#${token}`;
}
