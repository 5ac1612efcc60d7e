/**
 * Whether the installed nats-server recovers from a full disk. The Debian 12 version, which the
 * other tests use, may hang instead.
 */
import { spawnSync } from 'node:child_process';
import { NATS_VERSION_SAFE } from '../../../src/base/limits/substrate.ts';
import { findNatsServer } from '../../../src/cli/cluster/nats-server.ts';
import { isOlder } from '../../../src/substrate/nats/version.ts';

export function hasNewNats(): boolean {
  const program = findNatsServer();
  if (program === undefined) return false;
  const { stdout } = spawnSync(program, ['--version'], { encoding: 'utf8' });
  const [, version] = /v(\d\S*)/.exec(stdout) ?? [];
  return version !== undefined && !isOlder(version, NATS_VERSION_SAFE);
}
