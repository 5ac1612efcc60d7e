/** Clients that work on one table after another, each of another kind, all at the same time. */
import { ContendedTable, KINDS } from './contended-table.ts';
import { pause, type Site } from './site.ts';

const CLIENTS = 4;
const OPERATIONS_PER_CLIENT = 6;

export class ConcurrentClients {
  readonly #tables: ContendedTable[] = [];
  readonly #bulkRows: number;
  readonly #kinds: readonly (keyof typeof KINDS)[];
  #site: Site;

  /** By default all kinds take turns, beginning with a random one. */
  constructor(
    site: Site,
    options: { bulkRows: number; kinds?: readonly (keyof typeof KINDS)[] | undefined },
  ) {
    const all = Object.keys(KINDS) as (keyof typeof KINDS)[];
    const first = site.random.integer(all.length);
    this.#site = site;
    this.#bulkRows = options.bulkRows;
    this.#kinds = options.kinds ?? [...all.slice(first), ...all.slice(0, first)];
  }

  get violations(): readonly string[] {
    return this.#tables.flatMap(({ violations }) => violations);
  }

  /** How many operations of each kind have ended with a known outcome. */
  get counts(): Record<string, number> {
    const counts: Record<string, number> = {};
    for (const [kind, count] of this.#tables.flatMap((table) => Object.entries(table.counts)))
      counts[kind] = (counts[kind] ?? 0) + count;
    return counts;
  }

  /** Works on the next table. */
  async round({ backsUp = false } = {}): Promise<void> {
    const site = this.#site;
    const kind = this.#kinds[this.#tables.length % this.#kinds.length]!;
    const name = `${kind}_${this.#tables.length}`;
    const table = new ContendedTable(site, { name, kind: KINDS[kind], bulkRows: this.#bulkRows });
    this.#tables.push(table);
    await table.create();
    const client = async () => {
      for (let count = 0; count < OPERATIONS_PER_CLIENT; count++) {
        await pause(site);
        await table.act();
      }
    };
    await Promise.all([...Array.from({ length: CLIENTS }, client), backsUp && table.backUp()]);
    await table.read();
    table.check();
  }

  /** Reads all tables once more, which may be at another site that was restored from the first. */
  async check(site = this.#site): Promise<void> {
    this.#site = site;
    for (const table of this.#tables) {
      table.site = site;
      await table.read();
      table.check();
    }
  }
}
