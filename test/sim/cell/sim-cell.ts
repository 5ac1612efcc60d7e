/** The processes of a simulated cell: a member and a gateway in each zone, which can be killed. */

import { isSkewed } from '../../../src/cluster/api.ts';
import type { MemberRole } from '../../../src/host/config/config.ts';
import type { Random } from '../../../src/host/random.ts';
import { type ApiEndpoint, endpointOf, SimGateway } from './sim-gateway.ts';
import type { CellGround } from './sim-ground.ts';
import { openMember, type SimMember } from './sim-member.ts';
import { SimMachine, SimProcess } from './sim-process.ts';

export const ZONES = ['a', 'b', 'c'] as const;
export type Zone = (typeof ZONES)[number];
/** The role of each zone's member; `all` by default. */
export type Roles = Readonly<Partial<Record<Zone, MemberRole>>>;
/** The longest that a cell takes to serve again after the last fault. */
export const RECOVERY_MS_MAX = 60_000;
/** The delay before a process supervisor restarts a server that has exited. */
const START_AGAIN_MS = 1000;

export class SimCell {
  readonly ground: CellGround;
  readonly machines: ReadonlyMap<Zone, SimMachine>;
  readonly trace: (line: string) => void;
  readonly roles: Roles;
  readonly #processes = new Map<Zone, SimProcess>();
  readonly #members = new Map<Zone, SimMember>();
  readonly #gateways = new Map<Zone, SimGateway>();
  #hasEnded = false;
  #startFailure = 'no start has failed';

  constructor(ground: CellGround, trace: (line: string) => void, roles: Roles = {}) {
    this.ground = ground;
    this.roles = roles;
    this.trace = trace;
    this.machines = new Map(ZONES.map((zone) => [zone, new SimMachine(ground.time)]));
    for (const zone of ZONES) {
      this.startGateway(zone);
      this.start(zone);
    }
  }

  /** The members that serve. */
  get members(): readonly SimMember[] {
    return [...this.#members.values()];
  }

  get gateways(): readonly SimGateway[] {
    return [...this.#gateways.values()];
  }

  /** Where a client sends a request: mostly to a gateway, else to a member. */
  endpointFor(random: Random): ApiEndpoint | undefined {
    const members = this.members.map(({ name }) => endpointOf(this.ground.network, name));
    const endpoints = random.integer(3) === 0 ? members : this.gateways;
    return endpoints[random.integer(Math.max(1, endpoints.length))];
  }

  hasWrongClock(zone: Zone): boolean {
    return isSkewed(this.machines.get(zone)!.aheadMs);
  }

  processOf(zone: Zone): SimProcess {
    return this.#processes.get(zone)!;
  }

  start(zone: Zone): void {
    const { ground } = this;
    const name = nameOf(zone);
    const process = new SimProcess(ground.time, this.machines.get(zone));
    this.#processes.set(zone, process);
    const exit = (): void => {
      if (!process.isAlive) return;
      this.kill(zone);
      ground.time.after(START_AGAIN_MS, () => {
        if (this.processOf(zone) === process && !this.#hasEnded) this.start(zone);
      });
    };
    openMember({ ground, name, zone, process, exit }, this.roles[zone]).then(
      (member) => {
        if (!process.isAlive) return;
        this.trace(`${name} serves`);
        this.#members.set(zone, member);
      },
      (error: unknown) => {
        if (!process.isAlive) return;
        this.#startFailure = `${name} does not start: ${(error as Error).message}`;
        this.trace(this.#startFailure);
        exit();
      },
    );
  }

  startGateway(zone: Zone): void {
    const { network, time } = this.ground;
    const process = new SimProcess(time, this.machines.get(zone));
    const gateway = new SimGateway(network, { name: `g-${zone}`, zone, process });
    this.#gateways.set(zone, gateway);
  }

  kill(zone: Zone): void {
    this.processOf(zone).kill();
    this.#members.delete(zone);
  }

  killGateway(zone: Zone): void {
    this.#gateways.get(zone)?.process.kill();
    this.#gateways.delete(zone);
  }

  /** Starts all stopped processes, and waits until all members serve. */
  async settle(): Promise<void> {
    for (const zone of ZONES) {
      if (!this.processOf(zone).isAlive) this.start(zone);
      if (!this.#gateways.has(zone)) this.startGateway(zone);
    }
    const served = async (): Promise<void> => {
      while (this.#members.size < ZONES.length) await this.ground.time.sleep(100);
    };
    await this.ground.time.until(served(), RECOVERY_MS_MAX).catch((error: Error) => {
      throw new Error(`not all members serve (${error.message}); ${this.#startFailure}`);
    });
  }

  end(): void {
    this.#hasEnded = true;
    for (const process of this.#processes.values()) process.kill();
    for (const { process } of this.gateways) process.kill();
  }
}

export function nameOf(zone: Zone): string {
  return `m-${zone}`;
}
