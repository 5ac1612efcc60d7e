/**
 * Warns operators about NATS servers that work but may lose acknowledged rows.
 *
 * A client learns only the version of the server it is connected to. The fsync setting is visible
 * only on the monitoring port, which members may be unable to reach; that is a warning too. A
 * server that uses TLS may or may not use it on the monitoring port.
 */
import { NATS_VERSION_SAFE } from '../../base/limits/substrate.ts';
import { fetchVarz } from './monitoring.ts';
import type { ServerTrust } from './server-trust.ts';
import { isOlder } from './version.ts';

/** The first version with the setting `sync_interval: always`. */
const SYNC_VERSION = [2, 10, 0] as const;

/**
 * Returns the warnings. `monitors` are the servers' monitoring URLs, which are also tried over TLS
 * if `trust` is given.
 */
export async function durabilityWarnings(
  monitors: readonly string[],
  connected: { readonly server_name: string; readonly version: string },
  trust?: ServerTrust,
): Promise<readonly string[]> {
  const responses = await Promise.all(monitors.map((monitor) => fetchVarz(monitor, trust)));
  const reports = responses.filter((response) => response !== undefined);
  const warnings: string[] = [];
  const safe = NATS_VERSION_SAFE.join('.');
  for (const { server_name: name, version } of reports.length > 0 ? reports : [connected]) {
    if (!isOlder(version, NATS_VERSION_SAFE)) continue;
    warnings.push(
      `the NATS server ${name} has version ${version}, which can lose acknowledged rows when ` +
        `servers crash, lose power or run out of disk space; upgrade it to ${safe} or newer`,
    );
  }
  for (const { server_name: name, version, jetstream } of reports) {
    if (isOlder(version, SYNC_VERSION) || jetstream?.config?.sync_always === true) continue;
    warnings.push(
      `the NATS server ${name} acknowledges writes before syncing them to disk, and can lose them on ` +
        'power loss; set sync_interval: always in the jetstream block of its configuration',
    );
  }
  const failed = monitors.filter((_, at) => responses[at] === undefined);
  if (failed.length > 0) {
    warnings.push(
      `cannot verify that NATS syncs writes to disk before acknowledging them: no response ` +
        `from ${failed.join(', ')}; make sure that its servers have sync_interval: always`,
    );
  }
  return warnings;
}
