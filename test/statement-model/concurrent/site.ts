/** What concurrent clients need of a server or of a simulated cluster, and how they retry. */
import type { Random } from '../../../src/host/random.ts';

export interface Request {
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
}

export interface Response {
  /** 0 if none has come. */
  readonly status: number;
  readonly body: string;
}

export interface Endpoint {
  post(request: Request): Promise<Response>;
  /** Whether it is still the process that it was when it was chosen, and remembers as much. */
  isUnchanged(): boolean;
}

export interface Site {
  readonly random: Random;
  readonly database: string;
  /** A typical duration of a statement. */
  readonly paceMs: number;
  /** Members learn of a commit one after the other, and all of them before it is acknowledged. */
  readonly hasMembers?: boolean;
  nowMs(): number;
  sleep(ms: number): Promise<void>;
  endpoint(): Endpoint;
  /** Changes when so much time has passed that tokens are forgotten. */
  era(): number;
  /** Backs the table up, and restores it under another name. Resolves with false after a fault. */
  restoreAs?(table: string, copy: string): Promise<boolean>;
}

export type Outcome =
  | { readonly kind: 'done'; readonly rows: readonly (readonly string[])[] }
  /** `isCertain` if the server has said that the statement had no effect. */
  | { readonly kind: 'failed'; readonly message: string; readonly isCertain: boolean };

const TRIES_MAX = 12;
const TRANSIENT = /Throttling|ServiceUnavailable|InternalServer/;
const NO_EFFECT = /No rows were stored|Nothing was changed/;

export function apiCall(operation: string, body: object, headers = {}): Request {
  return {
    path: '/',
    headers: {
      'content-type': 'application/x-amz-json-1.0',
      'x-amz-target': `Timestream_20181101.${operation}`,
      ...headers,
    },
    body: body instanceof Uint8Array ? body : Buffer.from(JSON.stringify(body)),
  };
}

export function isRetried({ status, body }: Response): boolean {
  return status === 0 || status >= 500 || TRANSIENT.test(body);
}

export function pause({ random, sleep, paceMs }: Site): Promise<void> {
  return sleep(random.integer(paceMs));
}

/** Runs a statement as an SDK does, with the same token in all its attempts. */
export async function execute(site: Site, QueryString: string): Promise<Outcome> {
  const ClientToken = Array.from({ length: 32 }, () => site.random.integer(10)).join('');
  const era = site.era();
  const rows: string[][] = [];
  let NextToken: string | undefined;
  for (let failures = 0; ;) {
    const call = apiCall('Query', { QueryString, ClientToken, NextToken });
    const response = await site.endpoint().post(call);
    if (response.status === 200) {
      const page = JSON.parse(response.body);
      for (const { Data } of page.Rows)
        rows.push(Data.map((datum: { ScalarValue: string }) => datum.ScalarValue));
      NextToken = page.NextToken;
      if (NextToken === undefined) return { kind: 'done', rows };
      continue;
    }
    const message = response.body;
    if (isRetried(response) && ++failures < TRIES_MAX) await pause(site);
    if (!isRetried(response) || failures === TRIES_MAX || site.era() !== era)
      return { kind: 'failed', message, isCertain: failures === 0 && NO_EFFECT.test(message) };
  }
}
