/** The concurrent clients of the statement model, as one client of a simulated cell. */
import type { Random } from '../../../src/host/random.ts';
import { ConcurrentClients } from '../../statement-model/concurrent/clients.ts';
import type { KINDS } from '../../statement-model/concurrent/contended-table.ts';
import type { Response, Site } from '../../statement-model/concurrent/site.ts';
import { nameOf, type SimCell, ZONES } from './sim-cell.ts';

const TIMEOUT_MS = 5000;
const NO_RESPONSE: Response = { status: 0, body: '' };

export class ConcurrentTables {
  readonly #clients: ConcurrentClients;
  readonly #random: Random;
  #round: Promise<void> | undefined;

  constructor(cell: SimCell, random: Random, kinds?: readonly (keyof typeof KINDS)[]) {
    this.#random = random;
    this.#clients = new ConcurrentClients(siteOf(cell, random), { bulkRows: 150, kinds });
  }

  get violations(): readonly string[] {
    return this.#clients.violations;
  }

  get counts(): Record<string, number> {
    return this.#clients.counts;
  }

  /** Begins a round unless one is in progress. */
  act(): Promise<void> {
    this.#round ??= this.#clients.round().finally(() => (this.#round = undefined));
    return this.#round;
  }

  async check(cell: SimCell): Promise<void> {
    await this.#round;
    await this.#clients.check(siteOf(cell, this.#random));
  }
}

function siteOf(cell: SimCell, random: Random): Site {
  const { time } = cell.ground;
  const processOf = (name: string) =>
    cell.gateways.find((gateway) => gateway.name === name)?.process ??
    ZONES.filter((zone) => nameOf(zone) === name).map((zone) => cell.processOf(zone))[0];
  return {
    random,
    database: 'sim',
    hasMembers: true,
    paceMs: 150,
    nowMs: () => time.dayMs,
    sleep: (ms) => time.sleep(ms),
    era: () => time.leaptMs,
    endpoint() {
      const endpoint = cell.endpointFor(random);
      const [process, era] = [endpoint && processOf(endpoint.name), time.leaptMs];
      return {
        isUnchanged: () => process?.isAlive === true && time.leaptMs === era,
        async post(request) {
          const gone = new AbortController();
          const late = time.sleep(TIMEOUT_MS).then(() => undefined);
          const sent = endpoint?.post(request, gone.signal).catch(() => undefined);
          const response = await Promise.race([sent, late]);
          if (response === undefined) gone.abort();
          return response ?? NO_RESPONSE;
        },
      };
    },
  };
}
