/** Answers the calls of one request thread, in the main thread (call-messages.ts). */
import type { Callers, KeyGuard, SigningKey } from '../../../access/api.ts';
import { assert, assertDefined } from '../../../base/assert.ts';
import type { Caller } from '../../../base/caller.ts';
import { ServiceError } from '../../../base/errors.ts';
import type { CellDirectory } from '../../../cells/api.ts';
import type { Logger } from '../../../host/logger.ts';
import type { BegunRequest } from '../../../host/network/request-order.ts';
import { clientError } from '../../../http/respond.ts';
import type { Ingest } from '../../../ingest/api.ts';
import type { SlabFeed } from '../../../memory/api.ts';
import type { LentSnapshot, SnapshotLender, SnapshotLoan } from '../../../query/execute/api.ts';
import type { Operation } from '../operation.ts';
import { isAppend } from '../operations/write-records.ts';
import type { RequestTurns } from '../request-turns.ts';
import type { Call, CallToMain, CallToThread, Sender, WriteResponse } from './call-messages.ts';
import { SlotReader } from './slot-reader.ts';

export interface ThreadCallsDeps {
  readonly callers: Pick<Callers, 'callerOf' | 'signingKeys'>;
  readonly cells: Pick<CellDirectory, 'isHere' | 'placementOf'>;
  readonly operations: readonly Operation[];
  readonly ingest: Pick<Ingest, 'keepsEqualRows'>;
  readonly lender: SnapshotLender;
  readonly logger: Pick<Logger, 'error'>;
  /** Absent where no signatures are verified. */
  readonly guard?: Pick<KeyGuard, 'admit'>;
  /** Without it, every write starts at once. */
  readonly turns?: RequestTurns;
}

type WriteCall = Call & { readonly kind: 'write' };
type ReadCall = Exclude<Call, WriteCall>;

/** A write that has reached the main thread is carried out, even if its client is gone. */
const NEVER_ABORTED = new AbortController().signal;

export class ThreadCalls {
  readonly #deps: ThreadCallsDeps;
  readonly #send: (message: CallToThread) => void;
  readonly #writeRecords: Operation;
  readonly #slots: SlotReader;
  readonly #slabs: SlabFeed;
  /** The ids of the queries whose snapshots the thread has. */
  readonly #lent = new Set<string>();
  #keys: ReadonlyMap<string, SigningKey> | undefined;
  #keysVersion = 0;
  #isClosed = false;

  constructor(deps: ThreadCallsDeps, send: (message: CallToThread) => void) {
    this.#deps = deps;
    this.#send = send;
    const writeRecords = deps.operations.find(({ name }) => name === 'WriteRecords');
    this.#writeRecords = assertDefined(writeRecords, 'WriteRecords');
    this.#slots = new SlotReader(() => send({ kind: 'clear-caches' }));
    this.#slabs = deps.lender.createSlabFeed();
    this.updateKeys();
  }

  /** Sends the access keys to the thread if they have changed. */
  updateKeys(): void {
    const keys = this.#deps.callers.signingKeys();
    if (keys === this.#keys) return;
    this.#keys = keys;
    this.#send({ kind: 'keys', version: ++this.#keysVersion, keys });
  }

  receive(message: CallToMain): void {
    switch (message.kind) {
      case 'caches-cleared':
        this.#slots.forgetWords();
        return;
      case 'release':
        this.#lent.delete(message.queryId);
        this.#deps.lender.release(message.queryId, message.result);
        return;
      case 'write':
        void this.#write(message);
        return;
      default:
        void this.#read(message);
    }
  }

  /** To be called when the thread has ended, and so reads no snapshot any more. */
  close(): void {
    this.#isClosed = true;
    for (const queryId of this.#lent) this.#deps.lender.release(queryId, undefined);
    this.#slots.close();
  }

  async #write({ call, sender, input }: WriteCall): Promise<void> {
    const { turns, ingest, logger } = this.#deps;
    const decoded = this.#slots.read(input);
    let begun: BegunRequest | undefined;
    let repeated: number | undefined;
    let output: WriteResponse | undefined;
    turns?.arrive();
    try {
      const account = this.#keys?.get(sender.accessKeyId ?? '')?.accountId ?? '';
      const turn = turns?.enter('writes', { account, bytes: input.bodyBytes, isGone: () => false });
      begun = turn && (await turn);
      const caller = await this.#callerOf(sender, 'WriteRecords');
      if (caller === undefined || !this.#isSettled(caller)) return;
      // To recognize its retry, the main thread has to know whether the client gets the response.
      const lacksId = !input.invocation && input.fencingTokens === '';
      if (lacksId && isAppend(ingest, caller.accountId, decoded)) return;
      const reportRepeated = (records: number): void => {
        repeated = records;
      };
      const body = await this.#writeRecords.run(decoded.source, {
        requestId: sender.requestId,
        caller,
        accountId: caller.accountId,
        region: sender.region,
        address: sender.address,
        scheme: sender.scheme,
        // Only DescribeEndpoints reads these two headers.
        host: '',
        userAgent: '',
        signal: () => NEVER_ABORTED,
        reportRepeated: input.countsRepeated ? reportRepeated : undefined,
        isSentAgain: input.isSentAgain,
        invocation: input.invocation,
        fencingTokens: input.fencingTokens,
        decoded,
      });
      assert(typeof body === 'string', 'the response to a write is a string');
      output = { body, error: undefined, repeated };
    } catch (thrown) {
      const { name, message, detail } = clientError(thrown);
      if (name === 'InternalServerException') {
        const about = { requestId: sender.requestId, operation: 'WriteRecords', err: thrown };
        logger.error(about, 'request failed');
      }
      output = { body: undefined, error: { name, message, detail }, repeated };
    } finally {
      decoded.release();
      begun?.leave();
      turns?.depart();
      this.#send({ kind: 'output', call, output });
    }
  }

  async #read(call: ReadCall): Promise<void> {
    let output: unknown;
    try {
      output = await this.#outputOf(call);
    } catch (err) {
      if (err instanceof ServiceError && err.name === 'ServiceUnavailableException') {
        this.#send({ kind: 'unavailable', call: call.call, message: err.message });
        return;
      }
      // The request is forwarded next, and then fails in the usual way.
      if (!(err instanceof ServiceError)) this.#deps.logger.error({ err }, 'a snapshot failed');
    }
    this.#send({ kind: 'output', call: call.call, output });
  }

  async #outputOf({ kind, sender, input }: ReadCall): Promise<unknown> {
    const { lender } = this.#deps;
    const caller = await this.#callerOf(sender, 'Query');
    if (caller === undefined || !this.#isSettled(caller)) return undefined;
    return kind === 'table' ? lender.tableOf(input, caller) : await this.#lend(input, caller);
  }

  /** The requests of other accounts take the path on which they are counted, held or forwarded. */
  #isSettled({ accountId }: Caller): boolean {
    const { cells } = this.#deps;
    const placement = cells.placementOf(accountId);
    return placement ? placement.phase === 'serving' : cells.isHere(accountId);
  }

  async #lend(loan: SnapshotLoan, caller: Caller): Promise<LentSnapshot | undefined> {
    const { lender } = this.#deps;
    const snapshot = await lender.lend(loan, caller);
    if (snapshot === undefined) return undefined;
    if (this.#isClosed) lender.release(snapshot.queryId, undefined);
    else this.#lent.add(snapshot.queryId);
    const slabs = this.#slabs.take();
    if (slabs.length > 0) this.#send({ kind: 'slabs', slabs });
    return snapshot;
  }

  /** Returns undefined if the signature was verified with keys that have changed since. */
  #callerOf(sender: Sender, operation: string): Caller | Promise<Caller> | undefined {
    const { callers, guard } = this.#deps;
    const { accessKeyId, region, address, scheme, forwardedFor } = sender;
    this.updateKeys();
    if (sender.keysVersion !== this.#keysVersion) return undefined;
    guard?.admit({ accessKeyId: accessKeyId ?? '', operation, address, forwardedFor });
    return callers.callerOf(accessKeyId, { region, address, forwardedFor, scheme });
  }
}
