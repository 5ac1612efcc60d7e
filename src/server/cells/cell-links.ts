/** Connects a process with the other cells: it calls them, and forwards requests to them. */
import type { Callers } from '../../access/api.ts';
import { CellForwarder } from '../../api/api.ts';
import { assertDefined } from '../../base/assert.ts';
import { KEY_LOOKUP_MS_MAX } from '../../base/limits/cells.ts';
import {
  type CallCell,
  CELL_TOKEN_HEADER,
  type Cell,
  type CellDirectory,
  cellClient,
  cellToken,
  UserKeys,
} from '../../cells/api.ts';
import type { Credentials } from '../../host/credentials.ts';
import { httpPost } from '../../host/network/http-post.ts';
import type { Outgoing } from '../../host/network/outgoing.ts';
import { systemTimers as timers } from '../../host/timers.ts';
import { accountOfActiveKey } from '../network/endpoints.ts';

export function cellClients(
  outgoing: Outgoing,
  { keys }: Credentials,
  timeoutMs: number,
): (cell: Cell) => CallCell {
  const post = httpPost(outgoing, { [CELL_TOKEN_HEADER]: cellToken(keys) });
  return ({ addresses }) =>
    cellClient(post, assertDefined(addresses, 'an address').ingest.origin, () =>
      AbortSignal.timeout(timeoutMs),
    );
}

export function newCellForwarder(deps: {
  readonly cells: CellDirectory;
  readonly callers: Callers;
  readonly credentials: Credentials;
  readonly outgoing: Outgoing;
}): CellForwarder {
  const { cells, callers, credentials, outgoing } = deps;
  const clientOf = cellClients(outgoing, credentials, KEY_LOOKUP_MS_MAX);
  const others = () =>
    [...cells.all.values()].filter(({ name }) => name !== cells.localCell).map(clientOf);
  const accountOf = (key: string) => accountOfActiveKey(callers, key);
  return new CellForwarder({
    cells,
    accountOf,
    userKeys: new UserKeys(others, timers),
    outgoing,
    timers,
  });
}
