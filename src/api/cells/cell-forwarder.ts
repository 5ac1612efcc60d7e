/**
 * Forwards requests to the cell of their account, and holds them while it is being switched. The
 * account follows from the access key that a request claims; the cell that serves it checks that.
 *
 * A cell that has never had the account answers Timestream calls itself, with the error that makes
 * an SDK repeat its discovery.
 *
 * A forwarded request may take long, so its cell is probed meanwhile, and given up if it is silent.
 */
import { ServiceError } from '../../base/errors.ts';
import { CELL_HOPS_MAX, CELL_PROBE_MS_MAX, SWITCH_WAIT_MS_MAX } from '../../base/limits/cells.ts';
import { PROBE_INTERVAL_MS } from '../../base/limits/cluster.ts';
import { CELL_PATH, type Cell, type CellDirectory, type UserKeys } from '../../cells/api.ts';
import { MEMBER_PROBE_PATH } from '../../cluster/api.ts';
import { GENERATED_KEY_PREFIX } from '../../host/credentials.ts';
import { httpPost } from '../../host/network/http-post.ts';
import type { Outgoing } from '../../host/network/outgoing.ts';
import { Probes } from '../../host/network/probes.ts';
import type { Timers } from '../../host/timers.ts';
import type { RequestHead } from '../../http/buffered-route.ts';
import type { Exchange } from '../../http/exchange.ts';
import type { HttpRequest } from '../../http/messages.ts';
import { proxyToMember } from '../../http/proxy-to-member.ts';
import { discardBody } from '../../http/read-body.ts';
import { targetOf } from '../../http/request-info.ts';
import type { Route, RouteHandler } from '../../http/route.ts';
import { claimedKey } from '../../http/sigv4/authorization.ts';
import { presentedBy } from '../common/access.ts';
import { relayResponse } from '../results/streamed-response.ts';
import { workloadOf } from '../timestream/workload.ts';

export interface CellForwarderOptions {
  readonly cells: CellDirectory;
  /** Returns undefined unless this process knows the key. */
  readonly accountOf: (accessKeyId: string) => string | undefined;
  readonly userKeys: UserKeys;
  readonly outgoing: Outgoing;
  readonly timers: Timers;
}

/** Lists the cells that have forwarded a request. */
const VIA = 'x-tessera-via';
const POLL_MS = 20;

export class CellForwarder {
  readonly #options: CellForwarderOptions;
  /** The requests that are being forwarded, each with the origin of its cell. */
  readonly #forwarded = new Set<{ readonly origin: string }>();
  readonly #probes: Probes;

  constructor(options: CellForwarderOptions) {
    this.#options = options;
    const post = httpPost(options.outgoing);
    this.#probes = new Probes({
      timers: options.timers,
      timeoutMs: CELL_PROBE_MS_MAX,
      targets: () => [...this.#forwarded].map(({ origin }) => origin),
      // Any answer will do, and every release refuses this request at once.
      send: (origin, signal) =>
        post(`${origin}${MEMBER_PROBE_PATH}`, new Uint8Array(0), signal, { use: 'probe' }).then(
          () => 'ready',
        ),
    });
  }

  /** Sends what names no account, such as the pages of the console, to the default cell. */
  get defaultRoute(): Route {
    const when = ({ url = '' }: HttpRequest) =>
      !url.startsWith(CELL_PATH) && !url.startsWith('/member/');
    return {
      when,
      handler: handlerOf((exchange) => this.#forward(exchange, this.#options.cells.cellOf(''))),
    };
  }

  /** See DispatcherOptions. */
  readonly divert = (exchange: Exchange): Promise<RouteHandler | undefined> | undefined => {
    const { request } = exchange;
    const key = keyOf(request);
    const account = this.#options.accountOf(key);
    if (
      account === undefined ? !key.startsWith(GENERATED_KEY_PREFIX) : this.#admit(exchange, account)
    )
      return undefined;
    return this.#cellFor(exchange, key).then(
      (cell) => cell && handlerOf(() => this.#forward(exchange, cell)),
      (error: unknown) => ({ serve: () => discardBody(request).then(() => Promise.reject(error)) }),
    );
  };

  #admit({ request, response }: Exchange, account: string): boolean {
    const { cells } = this.#options;
    if (!cells.admits(account)) return false;
    if (workloadOf(request) === 'ingest' && !response.destroyed)
      response.once('close', cells.openWrites.begin(account));
    return true;
  }

  async #cellFor(exchange: Exchange, key: string): Promise<Cell | undefined> {
    const { request } = exchange;
    const { cells, accountOf, userKeys, timers } = this.#options;
    const known = accountOf(key);
    const account = known ?? (await userKeys.accountOf(key));
    if (account === undefined) return undefined;
    const objection = cells.objectionTo(account);
    if (objection !== undefined) throw unavailable(objection);
    const target = targetOf(request);
    if (known !== undefined && target !== undefined && cells.placementOf(account) === undefined) {
      if (cells.localCell !== undefined || target.endsWith('.DescribeEndpoints')) return undefined;
    }
    for (
      let waitedMs = 0;
      waitedMs < SWITCH_WAIT_MS_MAX && !request.destroyed;
      waitedMs += POLL_MS
    ) {
      if (this.#admit(exchange, account)) return undefined;
      const cell = cells.cellOf(account);
      // If the other cell has sent the request here, it knows of a switch that this one will learn.
      const isBehind =
        cell.name === viaOf(request).at(-1) && cells.placementOf(account)?.phase !== 'left';
      if (cell.name !== cells.localCell && !isBehind) return cell;
      await timers.sleep(POLL_MS);
    }
    throw unavailable(
      'The account is between two cells. If this lasts, its move has to be resumed.',
    );
  }

  async #forward(exchange: Exchange, { name, addresses }: Cell): Promise<undefined> {
    const { cells, outgoing, timers } = this.#options;
    const { request } = exchange;
    const url = addresses?.[workloadOf(request) === 'query' ? 'query' : 'ingest'];
    if (url === undefined || viaOf(request).length >= CELL_HOPS_MAX)
      throw unavailable('The cells disagree about which of them serves the account.');
    const added = [VIA, cells.localCell ?? '-'];
    const { outcome, hangUp } = proxyToMember(url.origin, request, {
      outgoing,
      use: 'kept',
      isStreamed: true,
      added,
    });
    const cancellation = exchange.newCancellation();
    cancellation.signal.addEventListener('abort', hangUp, { once: true });
    const forwarded = { origin: url.origin };
    this.#forwarded.add(forwarded);
    // A cell that shuts down closes its port, but still completes its responses.
    const stopWatching = timers.every(PROBE_INTERVAL_MS, () => {
      if (this.#probes.isSilent(url.origin)) hangUp();
    });
    try {
      const proxied = await outcome;
      if (typeof proxied === 'string') throw unavailable(`The cell ${name} does not answer.`);
      await relayResponse(proxied, exchange, cancellation.signal);
    } finally {
      stopWatching();
      this.#forwarded.delete(forwarded);
      cancellation.end();
      request.unpipe().resume();
    }
  }
}

/** The cell limits the time of a request, because only it knows whether it is a large upload. */
function handlerOf(serve: RouteHandler['serve']): RouteHandler {
  return { operation: 'any, at another cell', allowsSlowRequests: true, serve };
}

function keyOf({ url = '/', headers }: HttpRequest): string {
  const signer = claimedKey(url, headers.authorization);
  if (signer !== '') return signer;
  const query = new URLSearchParams(url.slice(url.indexOf('?') + 1));
  return presentedBy({ headers: headers as RequestHead['headers'], query })?.id ?? '';
}

function viaOf({ headers }: HttpRequest): readonly string[] {
  return headers[VIA]?.toString().split(', ') ?? [];
}

function unavailable(message: string): ServiceError {
  return new ServiceError('ServiceUnavailableException', message);
}
