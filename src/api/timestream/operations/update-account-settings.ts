/** UpdateAccountSettings: returns the new settings, as DescribeAccountSettings does. */
import { stringifyExact } from '../../../http/json.ts';
import type { Handler, Needs } from '../operation.ts';
import {
  provisionedFrom,
  renderAccountSettings,
  UPDATE_ACCOUNT_SETTINGS,
} from '../shapes/account-settings.ts';
import { readRequest } from '../shapes/shape.ts';

export function updateAccountSettings({ catalog }: Needs<'catalog'>): Handler {
  return async (body, { accountId, region, caller }) => {
    caller.require('timestream:UpdateAccountSettings', '*');
    const request = readRequest(body, UPDATE_ACCOUNT_SETTINGS);
    const { MaxQueryTCU, QueryPricingModel, QueryCompute } = request;
    const capacity = QueryCompute?.ProvisionedCapacity;
    const settings = await catalog.forAccount(accountId).updateAccountSettings({
      region,
      ...(MaxQueryTCU !== undefined && { maxQueryTcu: MaxQueryTCU }),
      ...(QueryPricingModel && { pricingModel: QueryPricingModel }),
      ...(QueryCompute?.ComputeMode && { computeMode: QueryCompute.ComputeMode }),
      ...(capacity && { provisioned: provisionedFrom(capacity) }),
    });
    return stringifyExact(renderAccountSettings(settings));
  };
}
