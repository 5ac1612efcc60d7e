/**
 * Watches this member's connections: to the ports of the other members, to the metadata log, and to
 * the object store. The results go to two places:
 *
 *   report    in its heartbeats, from which the members decide who owns shards (health-reports.ts)
 *   problem   on /ready, so that load balancers and gateways send clients elsewhere
 *
 * A dependency that all members have lost counts against none of them. They stay ready for as long
 * as they can answer without it.
 */
import {
  DEPENDENCY_SILENCE_MS,
  FAULT_LASTING_MS,
  MEMBER_HEARTBEAT_MS,
  OWNER_UNREACHED_MS_MAX,
  PROBE_INTERVAL_MS,
  PROBE_MS_MAX,
} from '../base/limits/cluster.ts';
import type { Catalog } from '../catalog/api.ts';
import { BackgroundTask } from '../host/background-task.ts';
import type { Clock } from '../host/clock.ts';
import type { HttpPost } from '../host/network/http-post.ts';
import { abortAfter, type Timers, within } from '../host/timers.ts';
import { DampedNumber } from './damped-number.ts';
import {
  type Dependency,
  faultsOf,
  type HealthReport,
  heardOnlyByOthers,
  isCutOff,
  lostAlone,
} from './health-reports.ts';
import { MemberProbes } from './member-probes.ts';
import type { Members } from './members.ts';

/** The object store, which is probed only while some member has trouble with it. */
export interface ProbedStore {
  /** Whether the last request to it got no answer. */
  readonly isFailing: boolean;
  /** Resolves when the store has answered a small request. */
  probe(signal: AbortSignal): Promise<unknown>;
}

export interface MemberHealthOptions {
  readonly members: Members;
  readonly catalog: Pick<Catalog, 'state'>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly post: HttpPost;
  /** Asks the leader of the metadata log, and resolves with its zone. */
  readonly metadataZone: () => Promise<string | undefined>;
  readonly store: ProbedStore;
  /** Resolves when the owners of all shards have confirmed that they can write to their WALs. */
  readonly askOwners: () => Promise<unknown>;
}

/** A response of this age shows that a dependency works. */
const CONFIRMED_MS = 1.5 * PROBE_INTERVAL_MS;

const PROBLEMS = {
  log: 'this member cannot reach a majority of the NATS servers',
  store: 'this member cannot reach the object store, although other members can',
  owner: 'this member cannot reach the owner of a shard',
};

export class MemberHealth {
  readonly probes: MemberProbes;
  /** The last known zone of the metadata leader. */
  metadataZone: string | undefined;
  readonly #options: MemberHealthOptions;
  readonly #disposers: (() => void)[];
  readonly #faults: DampedNumber;
  /** These are 1 while the condition has lasted. */
  readonly #lostAlone: Readonly<Record<Dependency, DampedNumber>>;
  readonly #missesOwner: DampedNumber;
  /** When each dependency last answered. */
  readonly #answeredMs: Record<Dependency, number>;
  #lacksStore = false;
  #areOwnersSilent = false;

  constructor(options: MemberHealthOptions) {
    this.#options = options;
    const { members, clock, timers, post } = options;
    const damped = (forMs = FAULT_LASTING_MS) => new DampedNumber(clock, forMs);
    this.#faults = damped();
    this.#lostAlone = { log: damped(), store: damped() };
    this.#missesOwner = damped(OWNER_UNREACHED_MS_MAX);
    this.#answeredMs = { log: clock.elapsedMs(), store: Number.NEGATIVE_INFINITY };
    const peers = () => members.others;
    this.probes = new MemberProbes({ post, timers, timeoutMs: PROBE_MS_MAX, peers });
    const polls = [() => this.#pollLog(), () => this.#pollStore(), () => this.#pollOwners()].map(
      (run) =>
        new BackgroundTask({ timers, intervalMs: PROBE_INTERVAL_MS, runsAtStart: true, run }),
    );
    this.#disposers = [
      timers.every(MEMBER_HEARTBEAT_MS, () => this.#assess()),
      () => this.probes.stop(),
      ...polls.map((poll) => () => void poll.stop()),
    ];
    this.#assess();
    for (const poll of polls) poll.start();
  }

  /** Why clients should be sent to other members, if they should. */
  get problem(): string | undefined {
    if (this.#areOwnersSilent || this.#lostAlone.log.value > 0) return PROBLEMS.log;
    if (this.#lostAlone.store.value > 0) return PROBLEMS.store;
    return this.#missesOwner.value > 0 && this.#isOwnerMissed() ? PROBLEMS.owner : undefined;
  }

  stop(): void {
    for (const end of this.#disposers.splice(0)) end();
  }

  #assess(): void {
    const { members } = this.#options;
    const { others } = members;
    const observed = this.#observe();
    const self = { name: members.name, health: observed };
    this.#faults.add(faultsOf(self, others));
    const lost = lostAlone(self, others);
    this.#lostAlone.log.add(Number(lost.includes('log')));
    this.#lostAlone.store.add(Number(lost.includes('store')));
    members.health = { ...observed, faults: this.#faults.value };
    this.#missesOwner.add(Number(this.#isOwnerMissed()));
  }

  #observe(): HealthReport {
    const { members } = this.#options;
    const heard = members.recentlyHeard.filter((member) => !isCutOff(member));
    const lacks: Dependency[] = [];
    if (this.#lacksLog) lacks.push('log');
    if (this.#lacksStore) lacks.push('store');
    return {
      hears: heard.map(({ name }) => name),
      unreached: heard.filter((member) => !this.probes.reaches(member)).map(({ name }) => name),
      lacks,
      confirms: (['log', 'store'] as const).filter((each) => this.#silentMs(each) < CONFIRMED_MS),
      faults: this.#faults.value,
    };
  }

  #isOwnerMissed(): boolean {
    const { members, catalog } = this.#options;
    const { others, health, name } = members;
    const missed = [...(health?.unreached ?? []), ...heardOnlyByOthers({ name }, others)];
    return (
      missed.length > 0 && [...catalog.state.owners.values()].some((each) => missed.includes(each))
    );
  }

  get #lacksLog(): boolean {
    return this.#silentMs('log') > DEPENDENCY_SILENCE_MS;
  }

  #silentMs(dependency: Dependency): number {
    return this.#options.clock.elapsedMs() - this.#answeredMs[dependency];
  }

  async #pollLog(): Promise<void> {
    const { metadataZone, clock } = this.#options;
    await metadataZone().then(
      (zone) => {
        this.metadataZone = zone ?? this.metadataZone;
        this.#answeredMs.log = clock.elapsedMs();
      },
      () => {},
    );
  }

  async #pollStore(): Promise<void> {
    const { store, members, clock, timers } = this.#options;
    const isInDoubt = store.isFailing || members.others.some(lacksStore);
    const signal = isInDoubt && abortAfter(timers, DEPENDENCY_SILENCE_MS);
    const hasAnswered = signal && (await this.#answers(store.probe(signal), DEPENDENCY_SILENCE_MS));
    if (hasAnswered) this.#answeredMs.store = clock.elapsedMs();
    this.#lacksStore = !hasAnswered && store.isFailing && isInDoubt;
  }

  /** While the metadata log elects a leader, the WALs still work, and so do writes and queries. */
  async #pollOwners(): Promise<void> {
    const isSilent = this.#lacksLog && !(await this.#answers(this.#options.askOwners()));
    this.#areOwnersSilent = isSilent && this.#lacksLog;
  }

  #answers(request: Promise<unknown>, limitMs = PROBE_MS_MAX): Promise<boolean> {
    const answered = request.then(
      () => true,
      () => false,
    );
    return within(this.#options.timers, { limitMs, late: () => false }, answered);
  }
}

function lacksStore({ health }: { readonly health?: HealthReport | undefined }): boolean {
  return health?.lacks.includes('store') === true;
}
