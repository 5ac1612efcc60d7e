/**
 * Separate queues for small and bulk writes. A request holds the turn of its queue until its whole
 * body is parsed, so in a single queue one line would wait for every backfill ahead of it.
 *
 * A request is admitted by its Content-Length, and counts as bulk if it has none. It then enters
 * the queue for the size that its body turns out to have when decompressed.
 *
 * A bulk request is dropped if its client has disconnected. A small one is stored nevertheless,
 * because small devices close the connection without waiting for the response.
 */
import { LINE_REQUESTS_BEGUN_MAX, SMALL_WRITE_BYTES_MAX } from '../../base/limits/requests.ts';
import { RequestOrder, type RequestOrderOptions } from '../../host/network/request-order.ts';
import type { RequestHead } from '../../http/buffered-route.ts';

export type WriteQueue = Pick<RequestOrder, 'admit' | 'enter'>;

export class WriteQueues {
  readonly #small: RequestOrder;
  readonly #bulk: RequestOrder;

  constructor({ clock, timers }: Pick<RequestOrderOptions, 'clock' | 'timers'>) {
    const options = { clock, timers, underWayMax: LINE_REQUESTS_BEGUN_MAX };
    this.#small = new RequestOrder(options);
    this.#bulk = new RequestOrder(options);
  }

  forRequest({ headers }: Pick<RequestHead, 'headers'>): WriteQueue {
    const admitting = this.#forSize(Number(headers['content-length'] ?? Number.POSITIVE_INFINITY));
    return {
      admit: (account, request) => admitting.admit(account, request),
      enter: (request) => {
        const queue = this.#forSize(request.bytes);
        if (queue !== admitting) admitting.withdraw(request.account);
        const { account, bytes } = request;
        return queue.enter(
          queue === this.#small ? { account, bytes, isGone: () => false } : request,
        );
      },
    };
  }

  #forSize(bytes: number): RequestOrder {
    return bytes <= SMALL_WRITE_BYTES_MAX ? this.#small : this.#bulk;
  }
}
