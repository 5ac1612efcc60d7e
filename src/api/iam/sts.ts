/**
 * STS GetCallerIdentity, which returns the owner of the caller's access key. No other STS operation
 * applies to this server.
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
