/** Access control for the non-AWS protocols in tests: the owners of these keys, or everyone. */
import { Callers } from '../../../src/access/api.ts';
import { Access } from '../../../src/api/common/access.ts';
import type { AccessKey } from '../../../src/host/credentials.ts';
import { ACCOUNT } from './new-catalog.ts';

export function accessOf(
  keys?: readonly AccessKey[],
  serves: (accessKeyId?: string) => boolean = () => true,
): Access {
  const areVerified = keys !== undefined;
  const callers = new Callers({ keys: keys ?? [], accountId: ACCOUNT, areVerified });
  const { secretOf, callerOf } = callers;
  return new Access({ secretOf, callerOf, serves, region: 'us-east-1' });
}
