/** The dependencies shared by all server components, and the handling of fatal errors. */

import type { Readiness } from '../api/admin/api.ts';
import type { Clock } from '../host/clock.ts';
import type { Config } from '../host/config/config.ts';
import type { Logger } from '../host/logger.ts';
import type { Registry } from '../host/metrics/metrics.ts';
import type { Certificates } from './network/certificate.ts';
import type { Platform } from './platform.ts';

export interface ServerDeps {
  readonly config: Config;
  readonly logger: Logger;
  readonly registry: Registry;
  readonly readiness: Readiness;
  readonly clock: Clock;
  readonly certificates: Certificates;
  readonly platform: Platform;
}

/**
 * Terminates the process, because it can no longer guarantee durability. A restart recovers
 * everything that was acknowledged.
 */
export function fatal(
  { logger, platform }: Pick<ServerDeps, 'logger' | 'platform'>,
  err: unknown,
  what: string,
): void {
  logger.fatal({ err }, what);
  platform.exit();
}
