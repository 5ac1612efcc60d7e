/**
 * The inter-process message bus: request/reply addressed to a role, and heartbeats.
 *
 * A role is a name such as `memory` or `memory.shard-3` that any number of members may serve. A
 * request goes to one of them, or to a named member. There are no other guarantees: a failed
 * request may or may not have been executed, so requests must be idempotent.
 *
 * Payloads are bytes, so single-machine tests exercise the same serialization as a cluster. Large
 * results use other transports.
 */

export interface BusRequest {
  readonly role: string;
  /** The target member. If omitted, the bus balances requests across members. */
  readonly member?: string;
  readonly payload: Uint8Array;
  readonly timeoutMs: number;
}

export type BusHandler = (payload: Uint8Array) => Promise<Uint8Array>;

export interface Heartbeat {
  readonly role: string;
  readonly member: string;
  /** A few JSON values, such as addresses, versions and load. */
  readonly status: Readonly<Record<string, string | number | boolean>>;
}

export interface Bus {
  request(request: BusRequest): Promise<Uint8Array>;
  /** Serves a role as `member` until the returned function is called. */
  serve(role: string, member: string, handler: BusHandler): () => void;
  /** Sends a heartbeat of `member` to all processes that watch the role. */
  beat(heartbeat: Heartbeat): void;
  /** Calls `onBeat` for every heartbeat of the role until the returned function is called. */
  watch(role: string, onBeat: (heartbeat: Heartbeat) => void): () => void;
  close(): Promise<void>;
}

/** Thrown when a request has no reply. `reason` says why. */
export class BusError extends Error {
  override readonly name = 'BusError';
  readonly reason: 'no-member' | 'timeout' | 'handler-failed' | 'overloaded' | 'closed';

  constructor(reason: BusError['reason'], message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.reason = reason;
  }
}
