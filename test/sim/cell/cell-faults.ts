/** Fault injection for a simulated cell. Each fault happens at random, and may last for a while. */
import { readdirSync, rmSync, statSync, truncateSync } from 'node:fs';
import { NATS_SILENCE_MS_MAX } from '../../../src/base/limits/substrate.ts';
import type { Random } from '../../../src/host/random.ts';
import { nameOf, type SimCell, ZONES, type Zone } from './sim-cell.ts';

/** Members whose clocks differ by more get no requests. */
const DRIFT_MS_MAX = 25_000;
/** A member whose clock is more than 15 minutes behind rejects recent rows. */
export const JUMP_MINUTES_MAX = 12;
const HOUR_MS = 3_600_000;
const PAUSE_MS_MAX = 12_000;
const AWAY_MS_MAX = 10_000;
/** NATS servers choose another leader within this time. */
const ELECTION_MS_MAX = 9000;
/** An outage outlasts the timeout of the NATS client by up to this time. */
const OUTAGE_EXCESS_MS_MAX = 10_000;
/** The kinds of metadata records that can trigger an outage. The empty string matches any. */
const OUTAGE_TRIGGERS = ['tile-sealed', 'rows-changed', ''];

type Happening = readonly [weight: number, name: string, happen: () => string | undefined];
/** These happen in every run. */
const HARMLESS = ['nothing', 'all connections are there'];
/** Faults that a run asks for by name are frequent in it, even if they are rare otherwise. */
const CHOSEN_WEIGHT_MIN = 12;

export class CellFaults {
  /** How often each kind of fault has happened. */
  readonly happened: Record<string, number> = {};
  readonly #cell: SimCell;
  readonly #random: Random;
  readonly #happenings: readonly Happening[];
  /** Ends the NATS outage; undefined while there is none. */
  #endOutage: (() => void) | undefined;

  /** With `only`, all other faults are left out. */
  constructor(cell: SimCell, random: Random, only?: readonly string[]) {
    this.#cell = cell;
    this.#random = random;
    const { network } = cell.ground;
    const all: readonly Happening[] = [
      [40, 'nothing', () => undefined],
      [10, 'hours pass', () => this.#pass()],
      [8, 'a member is killed', () => this.#kill()],
      [4, 'a gateway is killed', () => this.#killGateway()],
      [8, 'a member pauses', () => this.#pause()],
      [8, 'a connection is cut', () => this.#cut()],
      [4, 'a link fails in one direction', () => this.#failLink()],
      [12, 'all connections are there', () => void network.heal()],
      [4, 'the metadata get another leader', () => this.#elect()],
      [4, 'heartbeats get lost', () => this.#lose()],
      [2, 'responses get lost', () => this.#reset()],
      [4, 'the store refuses requests', () => this.#refuse()],
      [4, 'streams change their leaders', () => this.#change()],
      [4, 'something is slow', () => this.#slow()],
      [4, 'clocks drift', () => this.#drift()],
      [4, 'a machine loses power', () => this.#cutPower()],
      [4, 'a disk is full', () => this.#fill()],
      [3, 'a clock jumps', () => this.#jump()],
      [3, 'a member seems older', () => this.#age()],
      [1, 'NATS is lost after a cut', () => this.#armOutage(['tile-cut'])],
      [1, 'NATS is lost after a record', () => this.#armOutage(OUTAGE_TRIGGERS)],
      [3, 'a WAL append fails', () => this.#failAppends()],
      [4, 'the store times out', () => this.#disturbStore('timeoutOneIn', 'time out')],
      [4, 'the store responds late', () => this.#disturbStore('lateOneIn', 'get a late response')],
      [0, 'an owner is replaced unawares', () => this.#overlook()],
    ];
    const unknown = only?.find((name) => !all.some(([, known]) => known === name));
    if (unknown !== undefined) {
      const names = all.map(([, name]) => name).join('\n');
      throw new Error(`there is no fault '${unknown}'; the faults are:\n${names}`);
    }
    const wanted = only && [...HARMLESS, ...only];
    const weightMin = only === undefined ? 0 : CHOSEN_WEIGHT_MIN;
    this.#happenings = all
      .filter(([, name]) => wanted?.includes(name) ?? true)
      .map(([weight, name, happen]) => [Math.max(weight, weightMin), name, happen]);
  }

  /** Injects one random fault, or none, and returns its description. */
  happen(): string {
    const total = this.#happenings.reduce((sum, [weight]) => sum + weight, 0);
    let at = this.#random.integer(total);
    const [, name, act] = this.#happenings.find(([weight]) => {
      at -= weight;
      return at < 0;
    })!;
    const traced = act();
    this.happened[name] = (this.happened[name] ?? 0) + 1;
    return traced ?? name;
  }

  /** Ends all ongoing faults. SimCell.settle() restarts killed members. */
  end(): void {
    const { ground, machines } = this.#cell;
    ground.network.heal();
    ground.network.lostOneIn = 0;
    ground.network.older = undefined;
    Object.assign(ground.storeFaults, { throttleOneIn: 0, timeoutOneIn: 0, lateOneIn: 0 });
    ground.nats.onRecord = undefined;
    ground.nats.failingAppends = 0;
    this.#endOutage?.();
    ground.full.clear();
    for (const machine of machines.values()) machine.setClock({ aheadMs: 0, haste: 0 });
  }

  get #anyZone(): Zone {
    return ZONES[this.#random.integer(ZONES.length)]!;
  }

  #pass(): string {
    // Clients could not undo anything within its retention if days passed during one outage.
    if (this.#endOutage !== undefined) return 'nothing, as NATS is lost';
    const hours = 1 + this.#random.integer(6);
    this.#cell.ground.time.leaptMs += hours * HOUR_MS;
    return `${hours} hours pass`;
  }

  #pause(): string {
    const zone = this.#anyZone;
    const forMs = this.#random.integer(PAUSE_MS_MAX);
    this.#cell.processOf(zone).pause(forMs);
    return `${nameOf(zone)} does nothing for ${forMs} ms`;
  }

  /** Kills a member if the others are running, and restarts it a few seconds later. */
  #kill(zone = this.#anyZone): string {
    const cell = this.#cell;
    if (cell.members.length < ZONES.length) return 'nothing, as a member is away';
    cell.kill(zone);
    const forMs = this.#random.integer(AWAY_MS_MAX);
    cell.ground.time.after(forMs, () => {
      if (!cell.processOf(zone).isAlive) cell.start(zone);
    });
    return `${nameOf(zone)} is killed, and starts again after ${forMs} ms`;
  }

  #killGateway(): string {
    const cell = this.#cell;
    const zone = this.#anyZone;
    cell.killGateway(zone);
    cell.ground.time.after(this.#random.integer(AWAY_MS_MAX), () => {
      if (!cell.gateways.some(({ name }) => name === `g-${zone}`)) cell.startGateway(zone);
    });
    return `the gateway of zone ${zone} is killed`;
  }

  #cut(): string {
    const places = [...ZONES.map(nameOf), ...ZONES.map((zone) => `g-${zone}`)];
    const one = places[this.#random.integer(places.length)]!;
    const others = ['nats', 'store', 'backup', ...ZONES.map(nameOf)].filter((name) => name !== one);
    const other = others[this.#random.integer(others.length)]!;
    this.#cell.ground.network.cut(one, other);
    return `${one} is cut off from ${other}`;
  }

  #failLink(): string {
    const from = this.#anyZone;
    const to = ZONES.filter((zone) => zone !== from)[this.#random.integer(2)]!;
    const failure = this.#random.integer(2) === 0 ? 'all' : 'ports';
    this.#cell.ground.network.failLink(from, to, failure);
    return `the link from zone ${from} to ${to} fails (${failure})`;
  }

  /**
   * The member loses its shards, and only their WALs can tell it so. A real connection would not
   * lose all heartbeats and still carry requests, so this happens only in runs that name it.
   */
  #overlook(): string {
    const { network } = this.#cell.ground;
    network.overlooked = nameOf(this.#anyZone);
    return `${network.overlooked} sends no heartbeats, and gets no new metadata unless it asks`;
  }

  #change(): string {
    const { nats, time } = this.#cell.ground;
    const forMs = this.#random.integer(ELECTION_MS_MAX);
    nats.elect(() => this.#random.integer(2) === 0, time.nowMs + forMs);
    return `some streams have no leader for ${forMs} ms`;
  }

  #slow(): string {
    const place = ['nats', 'store', 'backup'][this.#random.integer(3)]!;
    const ms = [100, 500, 2000][this.#random.integer(3)]!;
    this.#cell.ground.network.slow(place, ms);
    return `${place} takes up to ${ms} ms for each request`;
  }

  #drift(): string {
    const zone = this.#anyZone;
    const aheadMs = this.#random.integer(2 * DRIFT_MS_MAX) - DRIFT_MS_MAX;
    const haste = (this.#random.integer(3) - 1) / 1000;
    this.#cell.machines.get(zone)!.setClock({ aheadMs, haste });
    return `the clock of zone ${zone} is ${aheadMs} ms ahead, and runs ${haste * 1000} ‰ too fast`;
  }

  /**
   * Skews one clock by minutes for a while. With two skewed clocks, the correct one could not be
   * identified.
   */
  #jump(): string {
    const { machines, ground } = this.#cell;
    if (ZONES.some((zone) => this.#cell.hasWrongClock(zone))) return 'nothing, as a clock is wrong';
    const zone = this.#anyZone;
    const aheadMs = (2 + this.#random.integer(JUMP_MINUTES_MAX - 1)) * 60_000;
    const sign = this.#random.integer(2) === 0 ? 1 : -1;
    const forMs = this.#random.integer(3 * AWAY_MS_MAX);
    machines.get(zone)!.setClock({ aheadMs: sign * aheadMs, haste: 0 });
    ground.time.after(forMs, () => machines.get(zone)!.setClock({ aheadMs: 0, haste: 0 }));
    return `the clock of zone ${zone} is ${sign * aheadMs} ms ahead for ${forMs} ms`;
  }

  #age(): string {
    const { network } = this.#cell.ground;
    network.older = network.older === undefined ? nameOf(this.#anyZone) : undefined;
    return `${network.older ?? 'no member'} is taken for one of an older version`;
  }

  /** A member's disk holds only copies, any of which may be torn or lost. */
  #cutPower(): string | undefined {
    const zone = this.#anyZone;
    const traced = this.#kill(zone);
    if (this.#cell.processOf(zone).isAlive) return traced;
    const damaged = tearFiles(`${this.#cell.ground.directory}/${nameOf(zone)}`, this.#random);
    return `${traced}, with ${damaged} files torn or lost`;
  }

  #fill(): string {
    const { full, time } = this.#cell.ground;
    const place = this.#random.integer(3) === 0 ? 'nats' : nameOf(this.#anyZone);
    const forMs = this.#random.integer(3 * AWAY_MS_MAX);
    full.add(place);
    time.after(forMs, () => full.delete(place));
    return `the disk of ${place} is full for ${forMs} ms`;
  }

  /**
   * Cuts members off from NATS at the worst moment: just after one of them has sent a metadata
   * record, or just after the record was stored. The outage lasts until the append has timed out.
   */
  #armOutage(triggers: readonly string[]): string {
    const { nats, network, time } = this.#cell.ground;
    if (this.#endOutage !== undefined || nats.onRecord !== undefined) {
      return 'nothing, as an outage is already planned';
    }
    const trigger = triggers[this.#random.integer(triggers.length)]!;
    const moment = this.#random.integer(3) === 0 ? 'sent' : 'stored';
    // If only its author is cut off, a tile that is being cut just gets another owner.
    const isTotal = this.#random.integer(4) > 0 || trigger === 'tile-cut';
    const forMs = NATS_SILENCE_MS_MAX + 1000 + this.#random.integer(OUTAGE_EXCESS_MS_MAX);
    nats.onRecord = ({ member, kind, stage }) => {
      if (stage !== moment || !kind.includes(trigger)) return;
      nats.onRecord = undefined;
      const names = isTotal ? ZONES.map(nameOf) : [member];
      const restores = names.map((name) => network.sever(name, 'nats'));
      const cancel = time.after(forMs, () => this.#endOutage?.());
      this.#endOutage = () => {
        this.#endOutage = undefined;
        cancel();
        for (const restore of restores) restore();
      };
      this.#cell.trace(
        `${names.join(', ')}: no NATS for ${forMs} ms, after ${member} sent ${kind}`,
      );
    };
    return `NATS will be lost when the next ${trigger || 'metadata'} record is ${moment}`;
  }

  #failAppends(): string {
    const count = 1 + this.#random.integer(3);
    this.#cell.ground.nats.failingAppends = count;
    return `the next ${count} WAL appends fail with an unknown outcome`;
  }

  #disturbStore(fault: 'timeoutOneIn' | 'lateOneIn', effect: string): string {
    const { storeFaults, time } = this.#cell.ground;
    const oneIn = 2 + this.#random.integer(4);
    const forMs = this.#random.integer(2 * AWAY_MS_MAX);
    storeFaults[fault] = oneIn;
    time.after(forMs, () => {
      storeFaults[fault] = 0;
    });
    return `one in ${oneIn} uploads and deletes will ${effect}, for ${forMs} ms`;
  }

  #elect(): string {
    const zone = this.#anyZone;
    this.#cell.ground.leaderZone = zone;
    return `the metadata have their leader in zone ${zone}`;
  }

  #lose(): string {
    const { network } = this.#cell.ground;
    network.lostOneIn = this.#random.integer(2) === 0 ? 0 : 5;
    return network.lostOneIn === 0 ? 'all heartbeats arrive' : 'heartbeats get lost or come twice';
  }

  /** The member has done the work, and the gateway cannot know that. */
  #reset(): string {
    const oneIn = 3 + this.#random.integer(4);
    this.#cell.ground.network.resetOneIn = oneIn;
    return `one in ${oneIn} responses to gateways is lost`;
  }

  #refuse(): string {
    const { ground } = this.#cell;
    ground.storeFaults.throttleOneIn = [0, 2, 5][this.#random.integer(3)]!;
    if (ground.storeFaults.throttleOneIn === 0) return 'the store takes all requests';
    return `the store refuses one in ${ground.storeFaults.throttleOneIn} requests`;
  }
}

/** Returns the number of damaged files. */
function tearFiles(directory: string, random: Random): number {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' }).sort();
  const files = names
    .map((name) => `${directory}/${name}`)
    .filter((path) => statSync(path).isFile());
  const damaged = files.filter(() => random.integer(3) === 0);
  for (const path of damaged) {
    if (random.integer(3) === 0) rmSync(path);
    else truncateSync(path, random.integer(statSync(path).size + 1));
  }
  return damaged.length;
}
