/** Connects a process with the other cells: it calls them, and forwards requests to them. */
import type { Callers } from '../../access/api.ts';
import { CellForwarder } from '../../api/api.ts';
import { assertDefined } from '../../base/assert.ts';
import { KEY_LOOKUP_MS_MAX } from '../../base/limits/cells.ts';
import {
  type CallCell,
  type Cell,
  type CellDirectory,
  CellSecrets,
  cellClient,
  UserKeys,
} from '../../cells/api.ts';
import { type Credentials, parseCredentials } from '../../host/credentials.ts';
import { followFiles } from '../../host/files/followed-file.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import type { Logger } from '../../host/logger.ts';
import { type HttpPost, httpPost } from '../../host/network/http-post.ts';
import type { Outgoing } from '../../host/network/outgoing.ts';
import { systemTimers as timers } from '../../host/timers.ts';
import { accountOfActiveKey } from '../network/endpoints.ts';

/** Returns the secrets of the credentials file, which follow it for as long as the process runs. */
export function followCellSecrets(credentials: Credentials, logger: Logger): CellSecrets {
  const secrets = new CellSecrets(credentials);
  const { file } = credentials;
  const failed = (err: unknown) =>
    logger.error({ err }, 'the credentials file cannot be used; keeping the secrets of the cells');
  const changed = ([text = '']: readonly string[]): void => {
    try {
      secrets.replace(parseCredentials(text, file!));
    } catch (error) {
      failed(error);
    }
  };
  if (file) followFiles({ disk: nodeDisk, timers, paths: [file], texts: [], changed, failed });
  return secrets;
}

export function cellClients(
  outgoing: Outgoing,
  secrets: CellSecrets,
  timeoutMs: number,
): (cell: Cell) => CallCell {
  const post: HttpPost = (...request) => httpPost(outgoing, secrets.headers)(...request);
  return ({ addresses }) =>
    cellClient(post, assertDefined(addresses, 'an address').ingest.origin, () =>
      AbortSignal.timeout(timeoutMs),
    );
}

export function newCellForwarder(deps: {
  readonly cells: CellDirectory;
  readonly callers: Callers;
  readonly secrets: CellSecrets;
  readonly outgoing: Outgoing;
}): CellForwarder {
  const { cells, callers, secrets, outgoing } = deps;
  const clientOf = cellClients(outgoing, secrets, KEY_LOOKUP_MS_MAX);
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
