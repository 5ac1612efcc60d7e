/**
 * The former names of renamed flags, which remain valid as aliases. The alias of a server setting
 * also applies to its environment variable.
 */

/** The alias of each renamed flag by its current name, both without the leading dashes. */
export const FLAG_ALIASES: ReadonlyMap<string, string> = new Map([
  // Settings of `tessera serve`.
  ['disk-cache-limit', 'object-files-limit'],
  ['fragment-values', 'fragment-cells'],
  ['iceberg-snapshot-ttl', 'snapshot-age'],
  ['request-threads', 'write-threads'],
  // Flags of `tessera import`.
  ['time-of-day-format', 'clock-format'],
  ['timezone', 'zone'],
]);
