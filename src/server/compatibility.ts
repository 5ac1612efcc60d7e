/**
 * `--compatible-with` keeps a rollback possible. The process then counts as a member of that
 * release, so everything that waits for the end of a rolling upgrade keeps waiting.
 */
import { EXPIRY_FORMAT, RECORDS_FORMAT, VIEWS_FORMAT } from '../catalog/api.ts';
import { type EarlierRelease, HELD_BACK } from '../host/config/earlier-releases.ts';
import type { ServerDeps } from './deps.ts';
import { compatibilityGauge } from './metrics.ts';

const RELEASE_FORMATS: Readonly<Record<EarlierRelease, number>> = {
  '0.4.0': VIEWS_FORMAT,
  '0.5.0': EXPIRY_FORMAT,
};

/** Reports the setting, and returns the RECORDS_FORMAT that this process admits to. */
export function announceRecordsFormat({ config, logger, registry }: ServerDeps): number {
  const gauge = compatibilityGauge(registry);
  const { compatibleWith: release } = config;
  if (release === undefined) return RECORDS_FORMAT;
  gauge.set({ release }, 1);
  logger.warn({ release }, `compatible-with is set: ${HELD_BACK[release]}`);
  return RELEASE_FORMATS[release];
}
