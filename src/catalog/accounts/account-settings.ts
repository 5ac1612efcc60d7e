/**
 * Account-level state: shared policies, the console's saved views, and the query settings with
 * their update rules.
 *
 * Query settings are stored and returned as in Timestream, so infrastructure code works unchanged.
 * A change takes effect immediately, even where Timestream delays it. MaxQueryTCU limits how many
 * query workers the account uses. Provisioned capacity has no effect, because a server's capacity
 * is fixed.
 */
import { type ServiceError, validation } from '../../base/errors.ts';
import {
  PROVISIONED_SHRINK_WAIT_MS,
  QUERY_TCU_DEFAULT,
  QUERY_TCU_MAX,
  QUERY_TCU_STEP,
} from '../../base/limits/catalog.ts';
import type { SavedView } from './saved-view.ts';
import type { SharedPolicy } from './user.ts';

export interface Notification {
  readonly roleArn: string;
  readonly topicArn?: string;
}

export interface AccountSettings {
  readonly maxQueryTcu: number;
  /** Absent until the first policy is created. */
  readonly policies?: readonly SharedPolicy[];
  /** Absent until the first view is saved. */
  readonly views?: readonly SavedView[];
  readonly compute:
    | { readonly kind: 'on-demand' }
    | {
        readonly kind: 'provisioned';
        readonly targetTcu: number;
        readonly notification?: Notification;
        readonly changedMs: number;
      };
}

export interface AccountSettingsUpdate {
  readonly region: string;
  readonly maxQueryTcu?: number;
  readonly pricingModel?: 'BYTES_SCANNED' | 'COMPUTE_UNITS';
  readonly computeMode?: 'ON_DEMAND' | 'PROVISIONED';
  readonly provisioned?: { readonly targetTcu: number; readonly notification?: Notification };
}

export const INITIAL_ACCOUNT_SETTINGS: AccountSettings = {
  maxQueryTcu: QUERY_TCU_DEFAULT,
  compute: { kind: 'on-demand' },
};

/**
 * Returns the limit on the account's concurrent statements in the query workers, and on the workers
 * per statement. It is unlimited unless MaxQueryTCU has been lowered.
 */
export function queryConcurrencyOf({ maxQueryTcu }: AccountSettings): number {
  const isLowered = maxQueryTcu < QUERY_TCU_DEFAULT;
  return isLowered ? maxQueryTcu / QUERY_TCU_STEP : Number.POSITIVE_INFINITY;
}

/** The only region where Timestream offers provisioned capacity. */
const PROVISIONED_REGION = 'ap-south-1';

/** Returns the updated settings, or a validation error. */
export function updatedSettings(
  current: AccountSettings,
  update: AccountSettingsUpdate,
  nowMs: number,
): AccountSettings | ServiceError {
  const { maxQueryTcu = current.maxQueryTcu, pricingModel } = update;
  if (pricingModel === 'BYTES_SCANNED') {
    return validation('QueryPricingModel can only be changed to COMPUTE_UNITS.');
  }
  if (maxQueryTcu < QUERY_TCU_STEP || !isCapacity(maxQueryTcu)) {
    return validation(
      `MaxQueryTCU must be a multiple of ${QUERY_TCU_STEP} from ${QUERY_TCU_STEP} to ` +
        `${QUERY_TCU_MAX}, but ${maxQueryTcu} was given.`,
    );
  }
  const compute = updatedCompute(current.compute, update, nowMs);
  return compute instanceof Error ? compute : { ...current, maxQueryTcu, compute };
}

function updatedCompute(
  current: AccountSettings['compute'],
  update: AccountSettingsUpdate,
  nowMs: number,
): AccountSettings['compute'] | ServiceError {
  const { provisioned } = update;
  const mode = update.computeMode ?? (current.kind === 'provisioned' ? 'PROVISIONED' : 'ON_DEMAND');
  if (mode === 'ON_DEMAND') {
    return provisioned === undefined
      ? { kind: 'on-demand' }
      : validation('ProvisionedCapacity can only be given when ComputeMode is PROVISIONED.');
  }
  if (update.region !== PROVISIONED_REGION) {
    return validation(`ComputeMode PROVISIONED is not available in region ${update.region}.`);
  }
  if (provisioned === undefined) {
    return current.kind === 'provisioned'
      ? current
      : validation('ComputeMode PROVISIONED needs ProvisionedCapacity.');
  }
  const { targetTcu, notification } = provisioned;
  if (!isCapacity(targetTcu)) {
    return validation(
      `TargetQueryTCU must be a multiple of ${QUERY_TCU_STEP} from 0 to ${QUERY_TCU_MAX}, ` +
        `but ${targetTcu} was given.`,
    );
  }
  const before = current.kind === 'provisioned' ? current : { targetTcu: 0, changedMs: 0 };
  if (targetTcu < before.targetTcu && nowMs - before.changedMs < PROVISIONED_SHRINK_WAIT_MS) {
    return validation(
      'TargetQueryTCU cannot be lowered within one hour after the capacity was changed.',
    );
  }
  return {
    kind: 'provisioned',
    targetTcu,
    ...(notification && { notification }),
    changedMs: targetTcu === before.targetTcu ? before.changedMs : nowMs,
  };
}

function isCapacity(tcu: number): boolean {
  return tcu >= 0 && tcu <= QUERY_TCU_MAX && tcu % QUERY_TCU_STEP === 0;
}
