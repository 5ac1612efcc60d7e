/**
 * Warns at startup about settings that do something else than an operator probably expects, given
 * the data that the server has found. None of them keeps the server from starting. `tessera doctor`
 * learns of `--accept-loss` through a metric.
 */
import { type Catalog, OWN_ACCOUNT } from '../catalog/api.ts';
import type { ServerDeps } from './deps.ts';
import { acceptsLossGauge } from './metrics.ts';

export function warnAboutSettings(
  { config, logger, registry }: ServerDeps,
  { state: { accounts, shards } }: Catalog,
): void {
  acceptsLossGauge(registry).set(config.acceptLoss ? 1 : 0);
  if (config.acceptLoss)
    logger.warn(
      'accept-loss is set: remove it, or later starts will continue if more data is lost',
    );

  if (config.cluster !== undefined && config.cluster.shards > shards) {
    logger.warn(
      { shards, setting: config.cluster.shards },
      'the setting shards applies only to a new cluster; use tessera cluster add-shards',
    );
  }

  // The server's own databases are stored without an account id, and are shown in the account that
  // --account-id names. If that account already has data of its own, its data hides them.
  const hidden = accounts.has(config.accountId) ? accounts.get(OWN_ACCOUNT)?.databases.size : 0;
  if (hidden) {
    logger.warn(
      { accountId: config.accountId, databases: hidden },
      'account-id names an account with data of its own, so the databases of the previous account-id are hidden until you change it back',
    );
  }
}
