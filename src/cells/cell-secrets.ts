/**
 * Authenticates the requests that cells, discovery servers and `tessera cells` send to a cell.
 *
 * A request carries a token for each of the `cellSecrets` in its sender's credentials file, and one
 * that the receiver knows is enough. So a secret is rotated by listing the old and the new one for
 * a while. The file may be replaced while a process runs.
 *
 * A file without secrets stands for one that is derived from all its access keys, as in release
 * 0.6.0. That one changes with every key, so a process also keeps the one with which it has
 * started.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import type { Credentials } from '../host/credentials.ts';

/** Release 0.6.0 reads only the first header, and expects exactly one token in it. */
const DERIVED_HEADER = 'x-tessera-cell-token';
const TOKENS_HEADER = 'x-tessera-cell-tokens';

export class CellSecrets {
  readonly #atStart: readonly string[];
  #tokens: readonly string[] = [];

  constructor(credentials: Credentials) {
    this.#atStart = credentials.cellSecrets === undefined ? tokensOf(credentials) : [];
    this.replace(credentials);
  }

  replace(credentials: Credentials): void {
    this.#tokens = [...new Set([...this.#atStart, ...tokensOf(credentials)])];
  }

  /** The headers that authenticate a request. */
  get headers(): Readonly<Record<string, string>> {
    return { [DERIVED_HEADER]: this.#tokens[0]!, [TOKENS_HEADER]: this.#tokens.join() };
  }

  accepts(headers: Readonly<Record<string, string | undefined>>): boolean {
    const given = (headers[TOKENS_HEADER] ?? headers[DERIVED_HEADER] ?? '').split(',');
    return given.some((token) => this.#tokens.some((own) => areEqual(token, own)));
  }
}

function tokensOf({ keys, cellSecrets }: Credentials): readonly string[] {
  const derived = keys.map(({ secretAccessKey }) => secretAccessKey).sort();
  return (cellSecrets ?? [derived.join('\n')]).map((secret) =>
    createHmac('sha256', secret).update('cell').digest('hex'),
  );
}

function areEqual(given: string, token: string): boolean {
  const [a, b] = [Buffer.from(given), Buffer.from(token)];
  return a.length === b.length && timingSafeEqual(a, b);
}
