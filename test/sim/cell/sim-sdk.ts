/**
 * A minimal SDK for the clients of a simulated cell. Each request goes to a random gateway or
 * member, and is retried on another after a timeout or a retryable error.
 */
import type { Random } from '../../../src/host/random.ts';
import type { ApiEndpoint } from './sim-gateway.ts';
import type { SimTime } from './sim-time.ts';

/** The timeout after which a client retries a request. */
const PATIENCE_MS = 5000;
/** A call that took longer may have been sent more than once, by a gateway or a member. */
const CLEAN_MS_MAX = 400;
const TRIES_MAX = 3;
const RETRIED = /Throttling|ServiceUnavailable|InternalServer/;
const FAILED_FOR_GOOD =
  /InternalServer|statement was interrupted|No rows were stored|being removed/;
/** A page is gone with the member that had the query, or hours have passed since the first try. */
export const LOST_PAGE = /Run it again|Invalid pagination token|can no longer be repeated/;

export interface SimSdkOptions {
  readonly time: SimTime;
  readonly random: Random;
  /** Chooses the endpoint for a request; undefined if no process is running. */
  readonly endpoint: () => ApiEndpoint | undefined;
  readonly trace: (line: string) => void;
}

export interface Called {
  readonly answer: Readonly<Record<string, unknown>>;
  /** Whether the request certainly ran exactly once, with no duplicate still in flight. */
  readonly isClean: boolean;
}

export type Row = readonly string[];
/** The values of a row by column name, without those that are NULL. */
export type NamedRow = Readonly<Record<string, string>>;

interface PageOptions {
  readonly rowsMax?: number;
  /** The pause between two pages. */
  readonly restMs?: number;
}

interface Page {
  readonly Rows: readonly { readonly Data: readonly { readonly ScalarValue?: string }[] }[];
  readonly ColumnInfo: readonly { readonly Name: string }[];
  readonly NextToken?: string;
}

export class SimError extends Error {
  readonly detail: Readonly<Record<string, unknown>>;

  constructor(body: Readonly<Record<string, unknown>>) {
    super(`${String(body['__type']).split('#').at(-1)}: ${body['message']}`);
    this.detail = body;
  }
}

export class SimSdk {
  readonly random: Random;
  readonly #options: SimSdkOptions;
  #calls = 0;

  constructor(options: SimSdkOptions) {
    this.#options = options;
    this.random = options.random;
  }

  /** The true time of day. */
  get nowMs(): number {
    return this.#options.time.dayMs;
  }

  /** The total time skipped by jumps of several hours. */
  get leaptMs(): number {
    return this.#options.time.leaptMs;
  }

  sleep(ms: number): Promise<void> {
    return this.#options.time.sleep(ms);
  }

  trace(line: string): void {
    this.#options.trace(line);
  }

  /** Returns an SDK that sends all its requests to one endpoint, as a stream needs. */
  pinned(): SimSdk {
    const endpoint = this.#options.endpoint();
    return new SimSdk({ ...this.#options, endpoint: () => endpoint });
  }

  /** Retries a request until it gets a response, however long faults last. Throws SimError. */
  async call(name: string, request: object, mayRetry = () => true): Promise<Called> {
    const { time, random, trace } = this.#options;
    const startMs = time.nowMs;
    for (let tries = 1; ; tries++) {
      try {
        const answer = await this.#send(name, request);
        return { answer, isClean: tries === 1 && time.nowMs - startMs < CLEAN_MS_MAX };
      } catch (error) {
        const { message } = error as Error;
        // A retry may find the resource that the first attempt created.
        if (tries > 1 && /already exists/.test(message)) return { answer: {}, isClean: false };
        // A later page of a statement that has failed fails every time, so an SDK soon gives up.
        const isLast = tries >= TRIES_MAX && 'NextToken' in request;
        if (isLast && FAILED_FOR_GOOD.test(message)) throw new Error(`${message} Run it again.`);
        if (!RETRIED.test(message) || LOST_PAGE.test(message)) throw error;
        trace(`${name} fails, and is sent again: ${message}`);
        await time.sleep(100 + random.integer(500));
        if (!mayRetry()) throw new Error(`${name} can no longer be repeated`);
      }
    }
  }

  /** A statement has a token, by which members recognise it when it is sent again. */
  newToken(): string {
    return `${++this.#calls}`.padStart(32, '0');
  }

  /**
   * Executes a statement that returns one row. It is not retried once hours have passed, because
   * members remember its token only for an hour.
   */
  async execute(
    sql: string,
    token: string,
  ): Promise<{ readonly result: NamedRow; readonly isClean: boolean }> {
    const { leaptMs } = this;
    const request = { QueryString: sql, ClientToken: token };
    let isClean = true;
    for (let next = {}; ;) {
      const called = await this.call(
        'Query',
        { ...request, ...next },
        () => this.leaptMs === leaptMs,
      );
      const page = called.answer as unknown as Page;
      isClean &&= called.isClean;
      // A retry that has found the effect of the first attempt has no rows.
      if (page.Rows === undefined) return { result: {}, isClean };
      const [result] = namedRowsOf(page);
      if (result !== undefined) return { result, isClean };
      next = { NextToken: page.NextToken };
    }
  }

  /** Reads the whole result, page by page, and starts again when a page is lost. */
  async query(sql: string, options: PageOptions = {}): Promise<readonly Row[]> {
    const rows = (await this.#allPages(sql, options)).flatMap((page) => page.Rows);
    return rows.map(({ Data }) => Data.map(({ ScalarValue }) => ScalarValue as string));
  }

  async queryNamed(sql: string): Promise<readonly NamedRow[]> {
    return (await this.#allPages(sql, {})).flatMap(namedRowsOf);
  }

  async #allPages(
    sql: string,
    { rowsMax = 1000, restMs = 0 }: PageOptions,
  ): Promise<readonly Page[]> {
    for (;;) {
      try {
        return await this.#pages({ QueryString: sql, MaxRows: rowsMax }, restMs);
      } catch (error) {
        if (!LOST_PAGE.test((error as Error).message)) throw error;
        this.trace(`a query starts again: ${(error as Error).message}`);
      }
    }
  }

  async #pages(request: object, restMs: number): Promise<readonly Page[]> {
    const pages: Page[] = [];
    const call = { ...request, ClientToken: this.newToken() };
    for (let next = {}; ;) {
      const page = (await this.call('Query', { ...call, ...next })).answer as unknown as Page;
      pages.push(page);
      if (page.NextToken === undefined) return pages;
      next = { NextToken: page.NextToken };
      await this.sleep(restMs);
    }
  }

  async #send(name: string, request: object): Promise<Called['answer']> {
    const { time } = this.#options;
    const endpoint = this.#options.endpoint();
    if (endpoint === undefined) throw new Error('ServiceUnavailable: nobody is there');
    const gone = new AbortController();
    const late = time.sleep(PATIENCE_MS).then(() => {
      gone.abort();
      throw new Error(`ServiceUnavailable: no answer by ${endpoint.name}`);
    });
    const bytes = request instanceof Buffer ? request : Buffer.from(JSON.stringify(request));
    const asked = endpoint.ask(name, bytes, gone.signal);
    const { status, body } = await Promise.race([asked, late]);
    const answer = JSON.parse(body) as Called['answer'];
    if (status !== 200) throw new SimError(answer);
    return answer;
  }
}

function namedRowsOf({ Rows, ColumnInfo }: Page): readonly NamedRow[] {
  return Rows.map(({ Data }) => {
    const entries = Data.map(({ ScalarValue }, at) => [ColumnInfo[at]!.Name, ScalarValue]);
    return Object.fromEntries(entries.filter(([, value]) => value !== undefined));
  });
}
