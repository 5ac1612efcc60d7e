/**
 * Gives the members of a simulated cell roles, and adds shards while faults happen. It also counts
 * what came of that, so that a test can tell that both were exercised.
 */
import type { MemberRole } from '../../../src/host/config/config.ts';
import { shardLogName } from '../../../src/server/storage/data-directory.ts';
import { allShards } from '../../../src/tiles/api.ts';
import { nameOf, type Roles, type SimCell, ZONES } from './sim-cell.ts';
import { SHARDS } from './sim-member.ts';
import type { SimSdk } from './sim-sdk.ts';

/** The number of shards after each addition. */
const TOTALS = [SHARDS + 1, SHARDS + 3];
const WRITES_MAX = 200;
const THIRD_ROLES: readonly MemberRole[] = ['ingest', 'query', 'all'];

/** Returns one ingest member, one query member and a third of any role, in zones that vary. */
export function rolesOf(seed: number): Roles {
  const roles: readonly MemberRole[] = ['ingest', 'query', THIRD_ROLES[seed % 3]!];
  const turn = Math.floor(seed / 3);
  return Object.fromEntries(ZONES.map((zone, at) => [zone, roles[(at + turn) % ZONES.length]]));
}

export class Scaling {
  /** The steps after which a query member held replicas and owned no shard. */
  stepsWithRoles = 0;
  readonly #cell: SimCell;
  readonly #sdk: SimSdk;
  readonly #steps: number;
  #adding: Promise<unknown> = Promise.resolve();

  constructor(cell: SimCell, sdk: SimSdk, steps: number) {
    this.#cell = cell;
    this.#sdk = sdk;
    this.#steps = steps;
  }

  /** The number of WAL entries that added shards have stored. */
  get addedShardEntries(): number {
    const added = allShards({ shards: TOTALS.at(-1)! }).slice(SHARDS);
    const { nats } = this.#cell.ground;
    return added.reduce((sum, shard) => sum + nats.stream(shardLogName(shard)).end, 0);
  }

  /** Adds shards after an eighth and after a quarter of the steps. */
  async act(step: number): Promise<void> {
    if (this.#hasPureQueryMember()) this.stepsWithRoles += 1;
    for (const [at, ShardCount] of TOTALS.entries()) {
      if (step !== Math.ceil(((at + 1) * this.#steps) / 8)) continue;
      this.#adding = this.#adding.then(async () => {
        await this.#sdk.call('UpdateShardCount', { ShardCount });
        this.#sdk.trace(`the cell has ${ShardCount} shards`);
      });
    }
    await this.#adding;
  }

  /** Faults can delay the additions until the end, so this writes until a cut has used a shard. */
  async finish(write: () => Promise<void>): Promise<void> {
    await this.#adding;
    for (let writes = 0; writes < WRITES_MAX && this.addedShardEntries === 0; writes++) {
      await write();
      await this.#sdk.sleep(100);
    }
  }

  #hasPureQueryMember(): boolean {
    const { roles, members } = this.#cell;
    const names = ZONES.filter((zone) => roles[zone] === 'query').map(nameOf);
    return members.some(({ name, stores: { catalog, rows } }) => {
      const held = allShards(catalog.state).filter((shard) => rows.others?.isHeld(shard));
      const ownsAny = held.some((shard) => rows.memory.isOwned(shard));
      return names.includes(name) && held.length > 0 && !ownsAny;
    });
  }
}
