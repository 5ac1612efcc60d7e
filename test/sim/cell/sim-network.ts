/**
 * The network of a simulated cell. A message takes a few milliseconds, and any two nodes can be
 * partitioned from each other. Members go by their names, the NATS servers by `nats`, and the
 * object store by `store`.
 *
 * The links between zones can also fail, in one direction or both. A name that ends in `-a` is in
 * zone `a`. Its NATS server has a majority while it exchanges messages with that of another zone.
 */

import type { HttpPost } from '../../../src/host/network/http-post.ts';
import type { Random } from '../../../src/host/random.ts';
import type { BufferedRoute, HttpPage } from '../../../src/http/buffered-route.ts';
import {
  type Bus,
  BusError,
  type BusHandler,
  type BusRequest,
  type Heartbeat,
} from '../../../src/substrate/bus/bus.ts';
import type { SimProcess } from './sim-process.ts';
import type { SimTime } from './sim-time.ts';

/** The retry interval for a partitioned connection. */
const RETRY_MS = 100;
/** Most messages take a few milliseconds; one in this many takes up to SLOW_MS. */
const SLOW_ONE_IN = 50;
const SLOW_MS = 200;
/** Heartbeats that come late are overtaken by newer ones. */
const LATE_MS = 1000;

/** `all` loses every message. `ports` refuses only the connections to the ports of processes. */
export type LinkFailure = 'all' | 'ports';

interface Place {
  readonly process: SimProcess;
  readonly handlers: Map<string, BusHandler>;
  readonly watchers: Map<string, Set<(beat: Heartbeat) => void>>;
  routes: readonly BufferedRoute[];
}

export interface SimRequest {
  readonly url: string;
  readonly body: Uint8Array;
  readonly signal: AbortSignal;
  readonly headers?: Readonly<Record<string, string>>;
  /** Called when the other process has the request. */
  readonly onConnected?: () => void;
}

export class SimNetwork {
  readonly #time: SimTime;
  readonly #random: Random;
  readonly #places = new Map<string, Place>();
  readonly #cuts = new Set<string>();
  readonly #severed = new Set<string>();
  /** The failed links, by the zones that they lead from and to. */
  readonly #failedLinks = new Map<string, LinkFailure>();
  /** One in this many heartbeats is lost, and as many are duplicated or late; 0 for none. */
  lostOneIn = 0;
  /** One in this many responses to a gateway is lost with its connection; 0 for none. */
  resetOneIn = 0;
  /**
   * This member sends heartbeats as older versions do. Others therefore request rows from it
   * instead of groups, and do not learn its log positions or its role. Nor does it learn theirs.
   */
  older: string | undefined;
  /** The heartbeats of this member are lost, and its subscription to the metadata stalls. */
  overlooked: string | undefined;
  /** Whether its heartbeats arrive nevertheless. */
  isOverlookedHeard = false;
  /** The maximum processing time of a request by node, as with a slow disk. */
  readonly #slowMs = new Map<string, number>();

  constructor(time: SimTime, random: Random) {
    this.#time = time;
    this.#random = random;
  }

  cut(one: string, other: string): void {
    this.#cuts.add(pair(one, other));
  }

  /** Cuts a connection until the returned function is called. heal() does not restore it. */
  sever(one: string, other: string): () => void {
    this.#severed.add(pair(one, other));
    return () => this.#severed.delete(pair(one, other));
  }

  /** Breaks the link from one zone to another. The opposite direction still works. */
  failLink(from: string, to: string, failure: LinkFailure): void {
    this.#failedLinks.set(from + to, failure);
  }

  /** Restores all connections and their normal latency. */
  heal(): void {
    this.#cuts.clear();
    this.#failedLinks.clear();
    this.overlooked = undefined;
    this.#slowMs.clear();
    this.resetOneIn = 0;
  }

  isCut(from: string, to: string): boolean {
    if (this.#isSevered(from, to)) return true;
    if (this.#failedLinks.size === 0) return false;
    if (from !== 'nats' && to !== 'nats') return this.#failureOf(from, to) === 'all';
    const own = from === 'nats' ? to : from;
    return ['-a', '-b', '-c'].every(
      (other) => own.endsWith(other) || this.isCut(own, other) || this.isCut(other, own),
    );
  }

  #isSevered(one: string, other: string): boolean {
    return this.#cuts.has(pair(one, other)) || this.#severed.has(pair(one, other));
  }

  #failureOf(from: string, to: string): LinkFailure | undefined {
    return this.#failedLinks.get(`${zoneOf(from)}${zoneOf(to)}`);
  }

  slow(place: string, ms: number): void {
    this.#slowMs.set(place, ms);
  }

  /** Resolves after a node's processing time, which is zero unless the node is slow. */
  async work(place: string): Promise<void> {
    const slowMs = this.#slowMs.get(place) ?? 0;
    if (slowMs > 0) await this.#time.sleep(this.#random.integer(slowMs));
  }

  /** Resolves when a message has arrived. It is resent for as long as the link is down. */
  async reach(from: string, to: string): Promise<void> {
    await this.#time.sleep(this.#delayMs());
    while (this.isCut(from, to)) await this.#time.sleep(RETRY_MS);
  }

  /** A restarted process replaces its predecessor. */
  join(name: string, process: SimProcess): SimPlace {
    const place: Place = { process, handlers: new Map(), watchers: new Map(), routes: [] };
    this.#places.set(name, place);
    return new SimPlace(name, place, this);
  }

  #delayMs(): number {
    const isSlow = this.#random.integer(SLOW_ONE_IN) === 0;
    return 1 + this.#random.integer(isSlow ? SLOW_MS : 4);
  }

  /** Heartbeats are broadcast through the NATS servers, and are not resent. */
  beat(from: string, sent: Heartbeat): void {
    if (this.#isSevered(from, 'nats') || (from === this.overlooked && !this.isOverlookedHeard))
      return;
    const { partsFormat: _, applied: __, health: ___, ...status } = withoutRole(sent).status;
    const heartbeat = from === this.older ? { ...sent, status } : sent;
    const delayMs = this.#delayMs();
    const inTime: (() => void)[] = [];
    for (const [name, place] of this.#places) {
      if (!place.watchers.has(heartbeat.role) || this.#isSevered(name, 'nats')) continue;
      if (this.#failureOf(from, name) === 'all') continue;
      const heard = name === this.older ? withoutRole(heartbeat) : heartbeat;
      const deliver = (): void => hear(place, heard);
      for (let times = this.#copies(); times > 0; times--) {
        const lateMs = this.#isLucky() ? 0 : this.#random.integer(LATE_MS);
        if (lateMs === 0) inTime.push(deliver);
        else this.#time.after(delayMs + lateMs, deliver);
      }
    }
    this.#time.after(delayMs, () => {
      for (const deliver of inTime) deliver();
    });
  }

  #isLucky(): boolean {
    return this.lostOneIn === 0 || this.#random.integer(this.lostOneIn) > 0;
  }

  #copies(): number {
    if (this.lostOneIn === 0) return 1;
    const luck = this.#random.integer(this.lostOneIn);
    return luck === 0 ? 0 : luck === 1 ? 2 : 1;
  }

  async request(from: string, { role, member, payload, timeoutMs }: BusRequest) {
    const asked = async (): Promise<Uint8Array> => {
      await this.reach(from, 'nats');
      const names = [...this.#places.keys()].filter((name) => this.#handler(name, role));
      const name = member ?? names[this.#random.integer(Math.max(1, names.length))];
      const handler = name === undefined ? undefined : this.#handler(name, role);
      if (name === undefined || handler === undefined) {
        throw new BusError('no-member', `no process serves ${role} as ${member}`);
      }
      await this.reach('nats', name);
      if (this.#failureOf(from, name) === 'all') return await new Promise(() => {});
      const answer = await this.#inside(name, () => handler(payload.slice())).catch((error) => {
        throw new BusError('handler-failed', `${role} failed: ${error}`, error);
      });
      await this.reach(name, from);
      return answer;
    };
    const late = async (): Promise<never> => {
      await this.#time.sleep(timeoutMs);
      throw new BusError('timeout', `${role} did not reply within ${timeoutMs} ms`);
    };
    return await Promise.race([asked(), late()]);
  }

  #handler(name: string, role: string): BusHandler | undefined {
    const place = this.#places.get(name);
    return place?.process.isAlive ? place.handlers.get(role) : undefined;
  }

  /** Runs `work` in a process once it is not paused. The promise never settles after it exits. */
  #inside<T>(name: string, work: () => Promise<T>): Promise<T> {
    const { process } = this.#places.get(name)!;
    return process.hear(
      new Promise((resolve, reject) => {
        process.wake(() => void work().then(resolve, reject));
      }),
    );
  }

  /** Sends a request to the routes of `http://<name>/…`. */
  async post(from: string, request: SimRequest): Promise<HttpPage> {
    const { url, body, signal, headers = {}, onConnected } = request;
    const { hostname: to, pathname, search, searchParams: query } = new URL(url);
    const { leaptMs } = this.#time;
    const answered = async (): Promise<HttpPage> => {
      await this.reach(from, to);
      while (this.#failureOf(from, to) !== undefined) {
        await this.#time.sleep(RETRY_MS);
        signal.throwIfAborted();
      }
      const place = this.#places.get(to);
      if (!place?.process.isAlive) throw new Error(`ECONNREFUSED ${to}`);
      const route = place.routes.find(
        ({ path }) => path === pathname || path === pathname.replace(/\w+$/, '{step}'),
      );
      if (route === undefined) throw new Error(`ECONNREFUSED ${to}: it is starting`);
      // A sender with `onConnected` opens a connection, and sends nothing if it gives up before
      // that. A sender without it reuses one, so its request may arrive although it has given up.
      if (onConnected) signal.throwIfAborted();
      onConnected?.();
      const { broken, forget } = this.#broken(to, from, place.process);
      const answer = this.#inside(to, async () => {
        // Signatures are valid for 15 minutes.
        if (this.#time.leaptMs !== leaptMs) throw new Error(`ECONNRESET ${to}: hours have passed`);
        try {
          const head = { query, headers, url: pathname + search };
          const refusal = pathname.startsWith('/member/') && (await route.admit?.(head));
          return refusal || (await route.handle(body, head, () => signal));
        } catch (error) {
          if (route.formatError === undefined) throw error;
          return route.formatError(error, { headers });
        }
      });
      const page = await Promise.race([answer, broken]).finally(forget);
      await this.reach(to, from);
      const mayReset = this.resetOneIn > 0 && from.startsWith('g-');
      if (mayReset && this.#random.integer(this.resetOneIn) === 0)
        throw new Error(`ECONNRESET ${to}: its response is lost`);
      return page;
    };
    const given = new Promise<never>((_, reject) => {
      const end = (): void => reject(signal.reason);
      if (signal.aborted) end();
      signal.addEventListener('abort', end, { once: true });
    });
    return await Promise.race([answered(), given]);
  }

  /** When a process exits, its machine resets the connections to it. */
  #broken(to: string, from: string, process: SimProcess) {
    let forget = (): void => {};
    const broken = new Promise<never>((_, reject) => {
      forget = process.onEnd(() => {
        void this.reach(to, from).then(() => reject(new Error(`ECONNRESET ${to}`)));
      });
    });
    return { broken, forget };
  }
}

/** The network as one process sees it. */
export class SimPlace implements Bus {
  readonly #name: string;
  readonly #place: Place;
  readonly #network: SimNetwork;

  constructor(name: string, place: Place, network: SimNetwork) {
    this.#name = name;
    this.#place = place;
    this.#network = network;
  }

  request(request: BusRequest): Promise<Uint8Array> {
    return this.#place.process.hear(this.#network.request(this.#name, request));
  }

  serve(role: string, _member: string, handler: BusHandler): () => void {
    this.#place.handlers.set(role, handler);
    return () => this.#place.handlers.delete(role);
  }

  beat(heartbeat: Heartbeat): void {
    this.#network.beat(this.#name, heartbeat);
  }

  watch(role: string, onBeat: (heartbeat: Heartbeat) => void): () => void {
    const listeners = this.#place.watchers.get(role) ?? new Set();
    this.#place.watchers.set(role, listeners);
    listeners.add(onBeat);
    return () => listeners.delete(onBeat);
  }

  async close(): Promise<void> {}

  readonly post: HttpPost = async (url, body, signal, { headers = {} } = {}) => {
    const { status, body: answer } = await this.send({ url, body: body.slice(), signal, headers });
    return { status, body: Buffer.from(answer) };
  };

  send(request: SimRequest): Promise<HttpPage> {
    return this.#place.process.hear(this.#network.post(this.#name, request));
  }

  /** Lets others send requests to these routes. */
  open(routes: readonly BufferedRoute[]): void {
    this.#place.routes = routes;
  }
}

function hear({ process, watchers }: Place, heartbeat: Heartbeat): void {
  process.wake(() => {
    for (const listener of [...(watchers.get(heartbeat.role) ?? [])]) listener(heartbeat);
  });
}

function zoneOf(name: string): string | undefined {
  return name.at(-2) === '-' ? name.at(-1) : undefined;
}

function pair(one: string, other: string): string {
  return [one, other].sort().join(' ');
}

function withoutRole(heartbeat: Heartbeat): Heartbeat {
  const { role: _, ...status } = heartbeat.status;
  return { ...heartbeat, status };
}
