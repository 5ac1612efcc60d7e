/** Ranges of IP addresses in the notation of CIDR: `10.0.0.0/8`, `2001:db8::/32`, `192.0.2.7`. */
import { BlockList, isIP } from 'node:net';

/**
 * Returns a predicate that tests an address against the ranges; undefined if a range is invalid.
 */
export function addressRanges(
  ranges: readonly string[],
): ((address: string) => boolean) | undefined {
  const list = new BlockList();
  for (const range of ranges) {
    const [, address = '', bits] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(range) ?? [];
    const version = isIP(address);
    const most = version === 4 ? 32 : 128;
    if (version === 0 || Number(bits ?? 0) > most) return undefined;
    list.addSubnet(address, Number(bits ?? most), version === 4 ? 'ipv4' : 'ipv6');
  }
  return (address) => {
    const version = isIP(address);
    return version !== 0 && list.check(address, version === 4 ? 'ipv4' : 'ipv6');
  };
}

/** Returns the IP address in a text such as `192.0.2.7:80` or `[::1]`; undefined if it has none. */
export function addressIn(text: string): string | undefined {
  const address = text
    .trim()
    .replace(/^\[(.*)\](?::\d+)?$|^([\d.]+):\d+$/, '$1$2')
    .replace(/^::ffff:(?=\d+\.)|%.*$/i, '');
  return isIP(address) === 0 ? undefined : address;
}
