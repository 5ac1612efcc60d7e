/** Serves the CellApi (cells/cell-api.ts). Errors are plain text, for the operator. */
import { ServiceError } from '../../base/errors.ts';
import { CELL_PATH, type CellApi, type CellSecrets } from '../../cells/api.ts';
import type { BufferedRoute, HttpPage } from '../../http/buffered-route.ts';
import { BucketError } from '../../substrate/buckets/api.ts';

const LINE_FEED = 0x0a;

/** `service` returns undefined while the member is starting. */
export function cellRoute(service: () => CellApi | undefined, secrets: CellSecrets): BufferedRoute {
  return {
    method: 'POST',
    path: `${CELL_PATH}{step}`,
    admit: ({ headers }) =>
      secrets.accepts(headers)
        ? undefined
        : text(403, 'the cell has another credentials file, with none of these cellSecrets'),
    async handle(body, { url = '' }) {
      const [api, step] = [service(), url.slice(CELL_PATH.length) as keyof CellApi];
      if (api === undefined) return text(503, 'the cell is starting');
      if (!Object.hasOwn(api, step)) return text(404, 'there is no such step');
      const end = body.indexOf(LINE_FEED);
      const result = await api[step](
        JSON.parse(new TextDecoder().decode(body.subarray(0, end))),
        body.subarray(end + 1),
      );
      const response = result instanceof Uint8Array ? result : JSON.stringify(result ?? null);
      return { status: 200, contentType: 'application/octet-stream', body: response };
    },
    formatError(thrown) {
      const isFinal =
        thrown instanceof BucketError
          ? thrown.kind !== 'unavailable'
          : thrown instanceof ServiceError && thrown.name === 'ValidationException';
      return text(isFinal ? 400 : 409, (thrown as Error).message);
    },
  };
}

function text(status: number, body: string): HttpPage {
  return { status, contentType: 'text/plain; charset=utf-8', body };
}
