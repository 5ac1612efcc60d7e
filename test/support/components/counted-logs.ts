/** Logs that count their followers. On NATS, one that stays open receives and caches every write. */
import { InMemoryLogs, type LogFollower } from '../../../src/substrate/wal/api.ts';

export class CountedLogs extends InMemoryLogs {
  /** The number of followers that have been opened. */
  followed = 0;
  readonly #open = new Set<LogFollower>();

  get unclosed(): number {
    return this.#open.size;
  }

  override async follow(name: string): Promise<LogFollower> {
    const follower = await super.follow(name);
    const close = follower.close.bind(follower);
    follower.close = () => {
      this.#open.delete(follower);
      return close();
    };
    this.followed += 1;
    this.#open.add(follower);
    return follower;
  }
}
