/**
 * Shares a scarce resource (permits, result memory, in-flight writes) fairly among accounts.
 *
 *   fewer than `max` are taken   any account may take another, so a single one may hold them all
 *   `max` or more are taken      only an account below its fair share may, up to 2 × `max`
 *
 * The fair share is `max` divided by the number of accounts that hold any. A newly active account
 * therefore gets its share immediately, and accounts above theirs shrink as their work completes.
 */
export class Shares {
  readonly #max: number;
  readonly #maxOf: (account: string) => number;
  readonly #taken = new Map<string, number>();
  #total = 0;

  /** `maxOf` returns the cap for one account, which applies even if more units are free. */
  constructor(max: number, maxOf: (account: string) => number = () => max) {
    this.#max = max;
    this.#maxOf = maxOf;
  }

  get total(): number {
    return this.#total;
  }

  of(account: string): number {
    return this.#taken.get(account) ?? 0;
  }

  /** Whether the account may take another one now. */
  isOpenFor(account: string): boolean {
    const held = this.of(account);
    if (held > 0 && held >= this.#maxOf(account)) return false;
    if (this.#total < this.#max) return true;
    const accounts = this.#taken.size + (held === 0 ? 1 : 0);
    return held < this.#max / accounts && this.#total < 2 * this.#max;
  }

  take(account: string): void {
    this.#taken.set(account, this.of(account) + 1);
    this.#total++;
  }

  giveBack(account: string): void {
    const left = this.of(account) - 1;
    if (left > 0) this.#taken.set(account, left);
    else this.#taken.delete(account);
    this.#total--;
  }
}
