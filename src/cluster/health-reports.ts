/**
 * What each member reports about its connections, and what follows from the reports of all.
 *
 * No member can judge another alone: if `b` does not hear `c`, either may be at fault, or only the
 * link between them. So each member derives its own *faults* from what the others report about it,
 * and announces that number. Shards go to the members with the fewest.
 *
 *        a          a is reached by b and c     no faults, owns all shards
 *       / \         b is reached only by a
 *      b ✗ c        c is reached only by a
 *
 * The functions are pure. member-health.ts collects the observations.
 */
import type { Heartbeat } from '../substrate/bus/api.ts';

/** The metadata log in NATS, and the object store. */
export type Dependency = 'log' | 'store';

export interface HealthReport {
  /** The other members whose heartbeats it receives, unless they are cut off (isCutOff()). */
  readonly hears: readonly string[];
  /** Those of them whose ports do not answer its probes. */
  readonly unreached: readonly string[];
  /** The dependencies that do not answer it. */
  readonly lacks: readonly Dependency[];
  /** Those that have just answered it. A dependency that it has not tried is in neither list. */
  readonly confirms: readonly Dependency[];
  /** The result of faultsOf(), once it has lasted. It is 0 for a healthy member. */
  readonly faults: number;
}

interface Reporter {
  readonly name: string;
  /** Releases up to 0.6.0 report nothing. */
  readonly health?: HealthReport | undefined;
}

/** An owner without the log can store nothing, whereas one without the store works for a while. */
const WEIGHTS = { log: 10_000, observer: 2, store: 1 };

/** Weighs all that keeps a member from serving as an owner. `others` are those that it hears. */
export function faultsOf(self: Reporter, others: readonly Reporter[]): number {
  const lost = lostAlone(self, others).reduce((sum, dependency) => sum + WEIGHTS[dependency], 0);
  return lost + WEIGHTS.observer * missedBy(self, others).length;
}

/**
 * Returns the dependencies that the member lacks, although another member reaches them. One that
 * hears nobody cannot know that, and assumes it of the log, because others may still hear it.
 */
export function lostAlone(self: Reporter, others: readonly Reporter[]): readonly Dependency[] {
  return (self.health?.lacks ?? []).filter((dependency) =>
    others.length === 0
      ? dependency === 'log'
      : others.some(({ health }) => health?.confirms.includes(dependency)),
  );
}

/** Whether the member has announced that it alone has lost the metadata log. */
export function isCutOff({ health }: Pick<Reporter, 'health'>): boolean {
  return health !== undefined && health.faults >= WEIGHTS.log;
}

/** Returns the names of the live members that cannot reach this one, or that it does not hear. */
export function missedBy(self: Reporter, others: readonly Reporter[]): readonly string[] {
  const isReached = others.some((other) => reaches(other, self.name));
  // A member that reaches nobody is itself at fault, if another one proves that.
  const isWitness = ({ health }: Reporter) =>
    health !== undefined && (!isReached || health.hears.length > health.unreached.length);
  const failing = others.filter((other) => isWitness(other) && !reaches(other, self.name));
  return [...failing.map(({ name }) => name), ...heardOnlyByOthers(self, others)];
}

/**
 * Returns the names of the members that are alive, although their heartbeats do not arrive here.
 */
export function heardOnlyByOthers(self: Reporter, others: readonly Reporter[]): readonly string[] {
  const names = new Set(others.flatMap(({ health }) => health?.hears ?? []));
  for (const { name } of [self, ...others]) names.delete(name);
  return [...names];
}

/** Whether the observer receives the heartbeats of the member, and has no failed probe of it. */
export function reaches({ health }: Reporter, name: string): boolean {
  return health?.hears.includes(name) === true && !health.unreached.includes(name);
}

/**
 * Returns the members with the fewest faults. A member that reports none would take shards back
 * from them, so faults do not count while one is among the members.
 */
export function healthiest<M extends Reporter>(members: readonly M[]): readonly M[] {
  if (members.some(({ health }) => health === undefined)) return members;
  const fewest = Math.min(...members.map(({ health }) => health!.faults));
  return members.filter(({ health }) => health!.faults === fewest);
}

export function healthOf({ status }: Heartbeat): HealthReport | undefined {
  const { health } = status;
  return typeof health === 'string' ? (JSON.parse(health) as HealthReport) : undefined;
}
