/**
 * The WriteRecords and Query operations as a request thread runs them. Each does everything that
 * needs no order, and calls the main thread once for the rest (call-messages.ts). Both return
 * undefined if the main thread has to serve the whole request; nothing has been changed then.
 */
import type { SigningKey } from '../../../access/api.ts';
import { ServiceError } from '../../../base/errors.ts';
import type { ReplyBody } from '../../../http/send-reply.ts';
import { Slabs } from '../../../memory/api.ts';
import { SmallQueries, type SmallQueriesOptions } from '../../../query/execute/api.ts';
import { queryResponse, readQueryRequest } from '../operations/query.ts';
import type {
  Call,
  Calls,
  CallToMain,
  CallToThread,
  Sender,
  WriteOptions,
  WriteResponse,
} from './call-messages.ts';
import { SlotWriter } from './slot-writer.ts';

export interface ThreadOperationsOptions extends Omit<SmallQueriesOptions, 'slabs'> {
  readonly send: (message: CallToMain, memory?: readonly Uint8Array[]) => void;
}

interface WaitingCall {
  resolve(output: never): void;
  reject(error: ServiceError): void;
}

export class ThreadOperations {
  /** The access keys as the main thread last sent them. They may be outdated. */
  keys: ReadonlyMap<string, SigningKey> = new Map();
  keysVersion = 0;
  readonly #send: ThreadOperationsOptions['send'];
  readonly #slots = new SlotWriter();
  readonly #slabs = new Slabs();
  readonly #queries: SmallQueries;
  readonly #waiting = new Map<number, WaitingCall>();
  #lastCall = 0;

  constructor({ send, clock, metrics }: ThreadOperationsOptions) {
    this.#send = send;
    this.#queries = new SmallQueries({ clock, metrics, slabs: this.#slabs });
  }

  async write(
    body: Uint8Array,
    sender: Sender,
    options: WriteOptions,
  ): Promise<WriteResponse | undefined> {
    const filled = this.#slots.fill(body);
    if (filled === undefined) return undefined;
    const response = await this.#call('write', sender, Object.assign(filled, options));
    this.#slots.release(filled.slot);
    return response;
  }

  /** Throws ServiceUnavailableException if a cluster member cannot pass the read barrier. */
  async query(body: Uint8Array, sender: Sender): Promise<ReplyBody | undefined> {
    const request = validQuery(body);
    if (request === undefined) return undefined;
    const { QueryString: sql, ClientToken: clientToken, MaxRows: maxRows } = request;
    if (request.NextToken !== undefined) return undefined;
    if (request.QueryInsights?.Mode === 'ENABLED_WITH_RATE_CONTROL') return undefined;
    const account = this.accountOf(sender.accessKeyId);
    const result = await this.#queries.run(
      { sql, clientToken, maxRows, account },
      {
        tableOf: () => this.#call('table', sender, sql),
        lend: (loan) => this.#call('snapshot', sender, loan),
        release: (queryId, kept) =>
          this.#send({ kind: 'release', queryId, result: kept }, kept && [kept.rows]),
      },
    );
    return result && queryResponse(result);
  }

  /** All unsigned requests belong to one account, which is empty here. */
  accountOf(accessKeyId = ''): string {
    return this.keys.get(accessKeyId)?.accountId ?? '';
  }

  receive(message: CallToThread): void {
    switch (message.kind) {
      case 'output':
        this.#waiting.get(message.call)?.resolve(message.output as never);
        this.#waiting.delete(message.call);
        return;
      case 'unavailable': {
        const error = new ServiceError('ServiceUnavailableException', message.message);
        this.#waiting.get(message.call)?.reject(error);
        this.#waiting.delete(message.call);
        return;
      }
      case 'keys':
        this.keys = message.keys;
        this.keysVersion = message.version;
        return;
      case 'slabs':
        for (const slab of message.slabs) this.#slabs.add(slab);
        return;
      case 'clear-caches':
        this.#slots.clearCaches();
        this.#send({ kind: 'caches-cleared' });
        return;
    }
  }

  #call<Kind extends keyof Calls>(
    kind: Kind,
    sender: Sender,
    input: Calls[Kind]['input'],
  ): Promise<Calls[Kind]['output'] | undefined> {
    const call = ++this.#lastCall;
    return new Promise((resolve, reject) => {
      this.#waiting.set(call, { resolve, reject });
      this.#send({ kind, call, sender, input } as Call);
    });
  }
}

function validQuery(body: Uint8Array): ReturnType<typeof readQueryRequest> | undefined {
  try {
    return readQueryRequest(body);
  } catch (error) {
    if (error instanceof ServiceError) return undefined;
    throw error;
  }
}
