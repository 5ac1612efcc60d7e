/**
 * GetCallerIdentity of AWS's Security Token Service, by which programs find out whose access key
 * they use. No other operation of that service has a meaning here.
 */
import type { QueryApi } from './query-api-endpoint.ts';

export const STS: QueryApi = {
  service: 'sts',
  space: 'https://sts.amazonaws.com/doc/2011-06-15/',
  parameters: {},
  operations: {
    GetCallerIdentity: ({ caller: { accountId, accessKeyId, arn, userId } }) => ({
      Arn: arn,
      UserId: userId ?? (accessKeyId || 'anonymous'),
      Account: accountId,
    }),
  },
};
