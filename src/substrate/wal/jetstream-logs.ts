/**
 * A cluster's WALs, stored on its NATS servers. Each log consists of two streams,
 * `tessera-<space>-<log>-0` and `-1` (jetstream-lane.ts).
 *
 * Taking over a log requires only that the leaders of both lanes respond. Both leaders survive the
 * loss of the owner's zone (jetstream-leaders.ts).
 */
import { RequestError } from '@nats-io/transport-node';
import { assert } from '../../base/assert.ts';
import { systemClock } from '../../host/clock.ts';
import { systemTimers } from '../../host/timers.ts';
import {
  type NatsConnection,
  retryJetStream,
  streamNames,
  withSecondOpinion,
} from '../nats/api.ts';
import { JetStreamFollower } from './jetstream-follower.ts';
import { keepLeadersApart } from './jetstream-leaders.ts';
import { JetStreamLog } from './jetstream-log.ts';
import { StreamLane } from './jetstream-stream.ts';
import { firstPosition, type Takeover, takeOver } from './jetstream-takeover.ts';
import { checkLogName } from './local-logs.ts';
import {
  type FollowedLogs,
  type LogFollower,
  LogIncomplete,
  type LogObserver,
  type OpenLogOptions,
  type SharedLog,
  StaleWriter,
} from './log.ts';

export interface JetStreamLogsOptions {
  readonly connection: NatsConnection;
  /** Distinguishes clusters that share the NATS servers; [a-z0-9]. */
  readonly space: string;
  /** Zone of this process, which is the name of a NATS server. */
  readonly zone?: string;
  readonly observer?: LogObserver;
  /** Entries from this index on are not truncated, because they are not backed up yet. */
  readonly keptFrom?: (log: string) => number;
  /** Whether to recreate a log empty if its streams are gone. */
  readonly acceptLoss?: boolean;
}

export class JetStreamLogs implements FollowedLogs {
  readonly #options: JetStreamLogsOptions;
  /** The logs that this process writes. */
  readonly #written = new Set<JetStreamLog>();

  constructor(options: JetStreamLogsOptions) {
    assert(/^[a-z0-9]{1,32}$/.test(options.space), `not a space of logs: ${options.space}`);
    this.#options = options;
    void this.#watchConnection();
  }

  /** Throws StaleWriter when another process takes over the log at the same time and wins. */
  async open(
    name: string,
    { isWanted = () => true, isKnown = false, isSplit = () => false }: OpenLogOptions,
  ): Promise<SharedLog> {
    const { zone, observer = {}, keptFrom } = this.#options;
    const lanes = await this.#lanesOf(name, this.#options.connection);
    const takeover = await retryJetStream(`let ${name} be taken over`, () => {
      if (!isWanted()) throw new StaleWriter(`${name} has an owner again`);
      return this.#takeOverOrCreate(name, lanes, { isWanted, isKnown });
    });
    const clock = systemClock;
    const timers = systemTimers;
    const onGone = (): void => log.fail(streamsGone(name));
    const stopLeaderChecks = keepLeadersApart({ lanes, zone, timers, onGone, isSplit });
    const onEnd = (): void => {
      stopLeaderChecks();
      this.#written.delete(log);
    };
    const log = new JetStreamLog({
      name,
      lanes,
      takeover,
      observer,
      clock,
      timers,
      onEnd,
      keptFrom: () => keptFrom?.(name) ?? Number.POSITIVE_INFINITY,
    });
    this.#written.add(log);
    const { epoch, tail } = takeover;
    const { first, next } = log;
    const found = { log: name, first, next, epoch, segments: lanes.length, bytes: tail.bytes };
    observer.recovered?.({ ...found, tornTail: undefined });
    return log;
  }

  /**
   * If the servers disagree about the leader, a follower trusts one of them, and detects and
   * rereads bad messages. A new owner instead waits until the servers agree.
   */
  async follow(name: string): Promise<LogFollower> {
    const connection = withSecondOpinion(this.#options.connection);
    return new JetStreamFollower(await this.#lanesOf(name, connection), systemTimers);
  }

  /** Throws UnusableDependency if a stream was reconfigured in a way that loses entries. */
  async list(): Promise<readonly string[]> {
    const { connection } = this.#options;
    const prefix = streamPrefix(this.#options.space);
    const logs = (await streamNames(connection))
      .filter((stream) => stream.startsWith(prefix) && stream.endsWith('-0'))
      .map((stream) => stream.slice(prefix.length, -2))
      .sort();
    const lanes = await Promise.all(logs.map((log) => this.#lanesOf(log, connection)));
    await Promise.all(lanes.flat().map((lane) => lane.check()));
    return logs;
  }

  async #takeOverOrCreate(
    name: string,
    lanes: readonly StreamLane[],
    { isWanted, isKnown }: { readonly isWanted: () => boolean; readonly isKnown: boolean },
  ): Promise<Takeover> {
    try {
      return await takeOver(lanes, { timers: systemTimers, isWanted });
    } catch (error) {
      const hasNoResponders = error instanceof RequestError && error.isNoResponders();
      // The streams may exist and merely lack a leader, in which case this does nothing.
      if (hasNoResponders) await this.#createMissing(name, lanes, isKnown);
      throw error;
    }
  }

  async #createMissing(
    name: string,
    lanes: readonly StreamLane[],
    isKnown: boolean,
  ): Promise<void> {
    const exists = await Promise.all(lanes.map((lane) => lane.check()));
    const left = lanes.filter((_, lane) => exists[lane]);
    if (left.length === 0 && isKnown && !this.#options.acceptLoss) throw streamsGone(name);
    const missing = lanes.filter((lane) => !left.includes(lane));
    const first = left.length === 0 ? 1 : await firstPosition(left, systemTimers);
    await Promise.all(missing.map((lane) => lane.make(first)));
    if (first === 1 || missing.length === 0) return;
    const lost = new Error(
      `the NATS stream ${missing[0]!.name} was gone, and with it rows that only members have in ` +
        'memory until they are sealed; stop none of them before that',
    );
    this.#options.observer?.failed?.(name, lost);
  }

  /** Runs until the connection ends. */
  async #watchConnection(): Promise<void> {
    for await (const { type } of this.#options.connection.status()) {
      if (type === 'reconnect') for (const log of this.#written) log.sendAgain();
    }
  }

  #lanesOf(name: string, connection: NatsConnection): Promise<StreamLane[]> {
    checkLogName(name);
    const { space, observer } = this.#options;
    const names = ['0', '1'].map((lane) => `${streamPrefix(space)}${name}-${lane}`);
    return Promise.all(
      names.map((stream) => StreamLane.of({ connection, name: stream, onGap: observer?.gap })),
    );
  }
}

function streamsGone(name: string): LogIncomplete {
  const what = 'its NATS streams are gone, with rows that were not in objects yet';
  return new LogIncomplete(name, `${what}; see "NATS majority lost" in the runbooks`);
}

function streamPrefix(space: string): string {
  return `tessera-${space}-`;
}
