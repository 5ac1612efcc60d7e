/**
 * Checks an alert of a simulated cell. Its client lets sensors become too warm and cool down again.
 * Each such *episode* has a label of its own, so the destination can tell what it may be told:
 *
 * * No change is invented: an episode fires only after it has begun and FOR has passed, and is
 *   resolved only after it has fired and its sensor has been cooled.
 * * No change is lost: in the end every alert is resolved, and the destination has heard of every
 *   change in the history. Most episodes last until they have been heard, so they have to fire.
 */
import type { Notification } from '../../../src/substrate/notifications/api.ts';
import type { SimSdk } from './sim-sdk.ts';

const TABLE = { DatabaseName: 'sim', TableName: 'sensors' };
const SENSORS = 3;
const FOR_MS = 1000;
/** A change that a former evaluator has recorded is found within this time. */
const SETTLING_S_MAX = 100;

interface Episode {
  /** Whether it ends without waiting for its alert. */
  readonly isBrief: boolean;
  hasFired: boolean;
  isCooling: boolean;
}

export class AlertWatcher {
  readonly violations: string[] = [];
  /** The changes that have been heard, as fingerprint, state and start of their alert. */
  readonly #heard = new Set<string>();
  /** The ids of notifications, by fingerprint, state and time of the change. */
  readonly #ids = new Map<string, string>();
  readonly #episodes: Episode[] = [];
  /** For each sensor, the number of its episode while it is warm, and its write in progress. */
  readonly #sensors = Array.from({ length: SENSORS }, () => ({
    episode: undefined as number | undefined,
    writing: undefined as Promise<void> | undefined,
  }));
  #sdk: SimSdk;
  #timeMs = 0;

  constructor(sdk: SimSdk) {
    this.#sdk = sdk;
  }

  /** The episodes whose alert has fired. */
  get fired(): number {
    return this.#episodes.filter(({ hasFired }) => hasFired).length;
  }

  moveTo(sdk: SimSdk): void {
    this.#sdk = sdk;
  }

  async begin(): Promise<void> {
    const writes = { MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true } };
    await this.#sdk.call('CreateTable', { ...TABLE, ...writes });
    this.#timeMs = this.#sdk.nowMs;
    await this.#write(-1, false);
    await this.#sdk.query(`CREATE OR REPLACE ALERT sim.warm EVERY 1s FOR ${FOR_MS}ms
      AS SELECT episode FROM sim.sensors WHERE measure_value::boolean`);
  }

  async act(): Promise<void> {
    const steps = this.#sensors.map(async (sensor) => {
      const episode = this.#episodes[sensor.episode ?? -1];
      if (sensor.writing || (episode && !episode.isBrief && !episode.hasFired)) return;
      if (episode) episode.isCooling = true;
      const isBrief = this.#sdk.random.integer(3) === 0;
      const number =
        sensor.episode ?? this.#episodes.push({ isBrief, hasFired: false, isCooling: false }) - 1;
      sensor.episode = episode ? undefined : number;
      sensor.writing = this.#write(number, !episode);
      await sensor.writing;
      sensor.writing = undefined;
    });
    await Promise.all(steps);
  }

  hear({ type, body }: Notification): void {
    if (!type.startsWith('ALERT')) return;
    const { id, fingerprint, state, time, activeSince, labels } = JSON.parse(body);
    const keyOf = (each: string) => `${fingerprint} ${each} ${Date.parse(activeSince)}`;
    const fail = (problem: string) => this.violations.push(`${problem}: ${body}`);
    this.#sdk.trace(`the alert ${labels.episode ?? labels.alertname} is ${state}`);
    const change = `${fingerprint} ${state} ${time}`;
    if ((this.#ids.get(change) ?? id) !== id) fail('a repeated change has another id');
    this.#ids.set(change, id);
    if (state === 'resolved' && !this.#heard.has(keyOf('firing')))
      fail('an alert is resolved before it fires');
    this.#heard.add(keyOf(state));
    // Faults also raise the alerts about the rule itself.
    if (labels.alertname !== 'warm') return;
    const episode = this.#episodes[labels.episode];
    if (episode === undefined) fail('an alert is invented');
    else if (state === 'resolved' && !episode.isCooling) fail('a warm sensor is resolved');
    else if (state === 'firing') episode.hasFired = true;
    if (Date.parse(time) - Date.parse(activeSince) < FOR_MS)
      fail('an alert fires before FOR has passed');
  }

  /** Ends all episodes, and waits until the destination knows. */
  async check(): Promise<void> {
    let problem: string | undefined;
    for (let seconds = 0; seconds < SETTLING_S_MAX; seconds++) {
      await Promise.all(this.#sensors.map(({ writing }) => writing));
      problem = await this.#unsettled();
      if (problem === undefined) return;
      await this.#sdk.sleep(1000);
    }
    this.violations.push(problem!);
  }

  async #unsettled(): Promise<string | undefined> {
    for (const sensor of this.#sensors.filter(({ episode }) => episode !== undefined)) {
      const episode = this.#episodes[sensor.episode!]!;
      if (!episode.isBrief && !episode.hasFired) return `episode ${sensor.episode} never fires`;
      episode.isCooling = true;
      await this.#write(sensor.episode!, false);
      sensor.episode = undefined;
    }
    const active = await this.#sdk.query('SHOW ACTIVE ALERTS FROM sim');
    if (active.length > 0) return `alerts stay active: ${active}`;
    const changes = await this.#sdk.query(`SELECT fingerprint, state, to_milliseconds(active_since)
      FROM sim.alert_history WHERE state IN ('firing', 'resolved')`);
    const recorded = new Set(changes.map((change) => change.join(' ')));
    const lost = [...recorded].find((key) => !this.#heard.has(key));
    if (lost !== undefined) return `the change ${lost} is never delivered`;
    const invented = [...this.#heard].find((key) => !recorded.has(key));
    return invented && `the change ${invented} is delivered, but not in the history`;
  }

  /** An episode is one row, whose second version is the cold one. */
  async #write(episode: number, isWarm: boolean): Promise<void> {
    const record = {
      Dimensions: [{ Name: 'episode', Value: `${episode}` }],
      MeasureName: 'warm',
      MeasureValue: `${isWarm}`,
      MeasureValueType: 'BOOLEAN',
      Time: `${this.#timeMs}`,
      Version: isWarm ? 1 : 2,
    };
    await this.#sdk.call('WriteRecords', { ...TABLE, Records: [record] });
  }
}
