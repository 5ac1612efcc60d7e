/** The two servers of a migration, each with its own address and access key. */
import { paginateQuery, type TimestreamQueryClient } from '@aws-sdk/client-timestream-query';
import type { TimestreamWriteClient } from '@aws-sdk/client-timestream-write';
import type { TextRow } from '../../codecs/text/api.ts';
import { queryClient, REAL_SERVICE, type ServerAddress, writeClient } from '../client.ts';
import { datumText } from '../datum.ts';
import { explainFailure } from '../explain-failure.ts';
import type { EndpointFlags } from '../flags.ts';
import { transferBackoff, waitToRetry } from '../transfer/retry-policy.ts';
import { twoServers } from '../two-servers.ts';

export interface Sides {
  readonly source: Side;
  readonly target: Side;
}

/** The work of a side's queries, as it has reported it. */
export interface QueryUsage {
  queries: number;
  bytesScanned: number;
  bytesMetered: number;
}

/** A result has thousands of pages, and each of them may be throttled several times in a row. */
const ATTEMPTS = { maxAttempts: 10 };
/** The side on which each error has occurred. */
const origins = new WeakMap<object, ServerAddress>();

export class Side {
  readonly server: ServerAddress;
  /** Whether both APIs have the same address. */
  readonly hasOneAddress: boolean;
  readonly query: TimestreamQueryClient;
  readonly write: TimestreamWriteClient;
  readonly usage: QueryUsage = { queries: 0, bytesScanned: 0, bytesMetered: 0 };

  /** The two APIs may have different addresses. */
  constructor(forWrites: ServerAddress, forQueries: ServerAddress) {
    this.server = forWrites;
    this.hasOneAddress = forWrites.url === forQueries.url;
    this.query = queryClient(forQueries, ATTEMPTS);
    this.write = writeClient(forWrites, ATTEMPTS);
    this.watch(this.query);
    this.watch(this.write);
  }

  get isAmazon(): boolean {
    return this.server.url === REAL_SERVICE;
  }

  /** Returns the whole result. After a transient failure, the statement is run again. */
  rows(sql: string): Promise<readonly TextRow[]> {
    return retrying(async () => {
      const rows: TextRow[] = [];
      for await (const page of paginateQuery({ client: this.query }, { QueryString: sql }))
        for (const { Data = [] } of page.Rows ?? []) rows.push(Data.map(datumText));
      return rows;
    });
  }

  /** Returns the time on this side's clock. */
  async nowMs(): Promise<number> {
    return Number((await this.rows('SELECT to_milliseconds(now())'))[0]![0]);
  }

  /** Counts the client's queries, and attributes its errors to this side. */
  watch(client: { readonly middlewareStack: object }): void {
    const stack = client.middlewareStack as TimestreamQueryClient['middlewareStack'];
    stack.add(
      (next) => async (args) => {
        try {
          const result = await next(args);
          const { output } = result;
          if ('QueryStatus' in output && output.NextToken === undefined) {
            this.usage.queries++;
            this.usage.bytesScanned += output.QueryStatus?.CumulativeBytesScanned ?? 0;
            this.usage.bytesMetered += output.QueryStatus?.CumulativeBytesMetered ?? 0;
          }
          return result;
        } catch (error) {
          if (error instanceof Error) origins.set(error, this.server);
          throw error;
        }
      },
      { step: 'initialize' },
    );
  }
}

export function openSides(flags: EndpointFlags & { readonly source: string }): Sides {
  const [writes, queries] = [twoServers(flags, 'WRITE'), twoServers(flags, 'QUERY')];
  return {
    source: new Side(writes.source, queries.source),
    target: new Side(writes.target, queries.target),
  };
}

/** Explains a failure with the address of the side that has caused it. */
export function explainOnSide(error: unknown, otherwise: ServerAddress) {
  return explainFailure(error, (error instanceof Error && origins.get(error)) || otherwise);
}

/** Whether a statement has run out of time or memory. */
export function exceedsLimit(error: unknown): boolean {
  return (error as Error).name === 'QueryExecutionException';
}

/** Repeats the work after a transient failure, for as long as a server may take to restart. */
export async function retrying<Result>(work: () => Promise<Result>): Promise<Result> {
  for (const backoff = transferBackoff(); ;) {
    try {
      return await work();
    } catch (error) {
      await waitToRetry(backoff, error as Error);
    }
  }
}
