/** The origin of a request, by which a caller is looked up together with its access key. */
import type { Caller, Origin } from '../base/caller.ts';
import { FORWARDED_ADDRESSES_MAX } from '../base/limits/access.ts';
import { addressIn } from '../host/network/address-ranges.ts';

/**
 * The access key is undefined for an unsigned request. A cluster member may first have to catch up
 * on changes to users.
 */
export type CallerOf = (
  accessKeyId: string | undefined,
  origin: Origin,
) => Caller | Promise<Caller>;

/**
 * Returns all addresses that a request has passed, with undefined for one that is not known. A
 * policy has to allow each of them, so a client gains nothing by forging the header.
 */
export function sourceAddresses({
  address,
  forwardedFor,
}: Origin): readonly (string | undefined)[] {
  const earlier = forwardedFor?.split(',') ?? [];
  if (earlier.length > FORWARDED_ADDRESSES_MAX) return [undefined];
  return [address, ...earlier].map(addressIn);
}
