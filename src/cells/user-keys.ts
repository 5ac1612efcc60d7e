/**
 * Finds the account of a user's access key, which only that account's cell knows. Each cell is
 * asked for all its key ids at a limited rate, so requests with invented keys cannot load the
 * others.
 */
import { ServiceError } from '../base/errors.ts';
import { KEY_LOOKUP_MS_MIN } from '../base/limits/cells.ts';
import type { Timers } from '../host/timers.ts';
import { type CallCell, UnknownStep } from './cell-api.ts';

export class UserKeys {
  readonly #others: () => readonly CallCell[];
  readonly #timers: Timers;
  /** A key never changes its account, and whether it is still valid is up to its cell. */
  readonly #accounts = new Map<string, string>();
  /** The requests that have not been sent yet, and will therefore find every key that exists now. */
  #next: Promise<readonly Promise<void>[]> | undefined;

  constructor(others: () => readonly CallCell[], timers: Timers) {
    this.#others = others;
    this.#timers = timers;
  }

  /** Throws ServiceUnavailableException if a cell that may have the key does not answer. */
  async accountOf(accessKeyId: string): Promise<string | undefined> {
    if (this.#accounts.has(accessKeyId)) return this.#accounts.get(accessKeyId);
    this.#next ??= this.#askAll();
    const answers = (await this.#next).map(async (answer) => {
      await answer;
      return this.#accounts.get(accessKeyId) ?? Promise.reject();
    });
    return await Promise.any(answers).catch(({ errors }: AggregateError) => {
      if (errors.every((error) => error === undefined || error instanceof UnknownStep))
        return undefined;
      throw new ServiceError(
        'ServiceUnavailableException',
        'The access key is unknown, and a cell that may have it does not answer.',
      );
    });
  }

  async #askAll(): Promise<readonly Promise<void>[]> {
    await this.#timers.sleep(KEY_LOOKUP_MS_MIN);
    this.#next = undefined;
    return this.#others().map(async (call) => {
      for (const [key, account] of await call('keys', {})) this.#accounts.set(key, account);
    });
  }
}
