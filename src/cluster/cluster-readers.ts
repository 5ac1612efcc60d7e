/**
 * The remote processes that read query fragments (scan/remote/send-fragments.ts). Members serve hot
 * rows. Objects are read by dedicated workers, or by members if there are no workers. Ingest
 * members are asked only for what no other member can read.
 *
 *   POST <process>/member/parts?format=1     fragments of a query ──► groups and rows
 *   POST <worker>/member/compaction         objects ───────────────► those that it has written
 *
 * A response can take long, so an idle connection does not indicate failure. A process counts as
 * down when its heartbeats stop or its port does not answer probes, and the request is then sent to
 * another one.
 *
 * During a rolling upgrade, some processes may use a different FRAGMENT_FORMAT. They read no
 * objects for this process, and serve hot rows through the fallback protocol (common-rows.ts).
 */
import { deserialize, serialize } from 'node:v8';
import type { ShardId } from '../base/brand.ts';
import { MEMBER_HEARTBEAT_MS, WORKER_SILENCE_MS } from '../base/limits/cluster.ts';
import { sumOf } from '../base/numbers/arithmetic.ts';
import type { Clock } from '../host/clock.ts';
import type { HttpPost } from '../host/network/http-post.ts';
import type { Timers } from '../host/timers.ts';
import {
  FRAGMENT_FORMAT,
  type FragmentsRequest,
  type FragmentsResponse,
} from '../operators/api.ts';
import type { RemoteReaders } from '../scan/api.ts';
import type { Bus, Heartbeat } from '../substrate/bus/api.ts';
import {
  COMMON_ROWS_VERSION,
  commonRequest,
  fromCommonResponse,
  MEMBER_ROWS_PATH,
} from './common-rows.ts';
import { MemberProbes, type Peer } from './member-probes.ts';
import { formatOf, type Member, type Members, peerOf } from './members.ts';
import { postWhileAlive } from './post-while-alive.ts';
import { Presence } from './presence.ts';
import { isMeantFor, membersFor } from './roles.ts';

export const MEMBER_FRAGMENTS_PATH = '/member/parts';
export const MEMBER_COMPACTION_PATH = '/member/compaction';

/** The heartbeat role of processes that only read objects for others. */
const WORKER_ROLE = 'worker';

/** Reads fragments locally. */
export type ReadFragments = (
  request: FragmentsRequest,
  signal: AbortSignal,
) => Promise<FragmentsResponse>;

export interface ClusterReadersOptions
  extends Pick<RemoteReaders, 'pass' | 'untilCurrent' | 'isHeld'> {
  readonly bus: Bus;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly members: Members;
  /** The probes of the other members. */
  readonly probes: Pick<MemberProbes, 'reaches'>;
  readonly post: HttpPost;
  readonly readHere: ReadFragments;
}

export class ClusterReaders implements RemoteReaders {
  readonly pass: RemoteReaders['pass'];
  readonly isHeld: RemoteReaders['isHeld'];
  readonly readHere: ReadFragments;
  readonly #options: ClusterReadersOptions;
  readonly #workers: Presence;
  readonly #workerProbes: MemberProbes;

  constructor(options: ClusterReadersOptions) {
    this.#options = options;
    this.pass = options.pass;
    this.isHeld = options.isHeld;
    this.readHere = options.readHere;
    this.#workers = new Presence({ ...options, role: WORKER_ROLE });
    this.#workerProbes = new MemberProbes({
      ...options,
      timeoutMs: WORKER_SILENCE_MS,
      peers: () => this.#workers.heardWithin(WORKER_SILENCE_MS).map(peerOf),
    });
  }

  untilCurrent(): Promise<void> | undefined {
    return this.#options.untilCurrent?.();
  }

  get workers(): readonly string[] {
    return this.#usableWorkers.map(({ member }) => member);
  }

  get workerCacheBytes(): number | undefined {
    const workers = this.#usableWorkers;
    if (workers.length === 0) return undefined;
    return sumOf(workers, ({ status }) => Number(status['cacheBytes']));
  }

  get #usableWorkers(): readonly Heartbeat[] {
    return this.#workers.present.filter(
      (worker) =>
        formatOf(worker) === FRAGMENT_FORMAT && this.#workerProbes.reaches(peerOf(worker)),
    );
  }

  get #reachableMembers(): readonly Member[] {
    const { members, probes } = this.#options;
    return members.present.filter((member) => probes.reaches(member));
  }

  get isAlone(): boolean {
    return this.readers.every((name) => name === this.#options.members.self.name);
  }

  get readers(): readonly string[] {
    const { workers } = this;
    if (workers.length > 0) return workers;
    const members = this.#reachableMembers.filter(
      ({ isLeaving, partsFormat }) => !isLeaving && partsFormat === FRAGMENT_FORMAT,
    );
    return membersFor('query', members).map(({ name }) => name);
  }

  holdersOf(shard: ShardId): readonly string[] {
    const { self } = this.#options.members;
    // Fetching groups from another zone transfers less than fetching raw rows from this one.
    const distance = (member: Member): number =>
      (isMeantFor('query', member) ? 0 : 4) +
      (member.partsFormat === FRAGMENT_FORMAT ? 0 : 2) +
      (member.zone === self.zone ? 0 : 1);
    return this.#reachableMembers
      .filter(({ name, holds }) => name !== self.name && holds.has(shard))
      .sort((a, b) => distance(a) - distance(b))
      .map(({ name }) => name);
  }

  async send(
    name: string,
    request: FragmentsRequest,
    signal: AbortSignal,
  ): Promise<FragmentsResponse> {
    const { members } = this.#options;
    if (name === members.self.name) return await this.readHere(request, signal);
    const member = members.find(name);
    if (member !== undefined && member.partsFormat !== FRAGMENT_FORMAT) {
      const path = `${MEMBER_ROWS_PATH}?version=${COMMON_ROWS_VERSION}`;
      const response = await this.#post(name, { path, body: commonRequest(request) }, signal);
      return fromCommonResponse(response, request);
    }
    const path = `${MEMBER_FRAGMENTS_PATH}?format=${FRAGMENT_FORMAT}`;
    const response = await this.#post(name, { path, body: serialize(request) }, signal);
    return deserialize(response) as FragmentsResponse;
  }

  /** The messages are those of maintenance/objects/remote-compaction.ts. */
  compact(worker: string, body: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
    const path = `${MEMBER_COMPACTION_PATH}?format=${FRAGMENT_FORMAT}`;
    return this.#post(worker, { path, body }, signal);
  }

  async #post(
    name: string,
    { path, body: sent }: { readonly path: string; readonly body: Uint8Array },
    signal: AbortSignal,
  ): Promise<Uint8Array> {
    const peer = this.#peerNamed(name);
    if (peer === undefined) throw new Error(`${name} is gone`);
    const { status, body } = await postWhileAlive(
      this.#options,
      { peer, path, body: sent, signal },
      () => this.#peerNamed(name)?.url === peer.url,
    );
    if (status !== 200) throw new Error(`${name} rejected the request: ${body}`);
    return body;
  }

  stop(): void {
    this.#workerProbes.stop();
    this.#workers.stop();
  }

  /** Returns undefined if the process is down, unreachable or unknown. */
  #peerNamed(name: string): Peer | undefined {
    const { members, probes } = this.#options;
    const worker = this.#workers.find(name, WORKER_SILENCE_MS);
    const peer = worker ? peerOf(worker) : members.find(name);
    return peer && (worker ? this.#workerProbes : probes).reaches(peer) ? peer : undefined;
  }
}

/**
 * Sends heartbeats of a worker until the returned function is called. It listens to none, because
 * the work of a fleet would then grow with the square of its size.
 */
export function announceWorker(
  { bus, timers }: Pick<ClusterReadersOptions, 'bus' | 'timers'>,
  { name, ...self }: Pick<Member, 'name' | 'zone' | 'url'> & { readonly token: string },
  cache: { readonly bytesMax: number },
): () => void {
  const beat = (): void => {
    const status = { ...self, partsFormat: FRAGMENT_FORMAT, cacheBytes: cache.bytesMax };
    bus.beat({ role: WORKER_ROLE, member: name, status });
  };
  beat();
  return timers.every(MEMBER_HEARTBEAT_MS, beat);
}

/** Serves a request from another process. Request and response use V8 serialization. */
export async function serveFragments(
  body: Uint8Array,
  signal: AbortSignal,
  readHere: ReadFragments,
): Promise<Uint8Array> {
  return serialize(await readHere(deserialize(body) as FragmentsRequest, signal));
}
