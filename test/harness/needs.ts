/**
 * The only way to skip a test: `test('…', needs('linux'), …)`. The summary of a run lists each
 * skipped test with the requirement that was not met (scripts/tests/verdict.mjs).
 */
import { spawnSync } from 'node:child_process';
import { zstdEncoder } from '../../src/codecs/parquet/api.ts';
import { canPostSockets } from '../../src/host/threads/thread-messages.ts';
import { newMemoryGroup } from '../support/servers/memory-group.ts';
import { hasNewNats } from '../support/servers/new-nats.ts';
import { hasReleasedCommit } from '../support/servers/previous-release.ts';
import { testSetting } from './environment.ts';

const runs = (program: string, ...args: readonly string[]) => spawnSync(program, args).status === 0;

const NETWORK_TRIAL =
  'ip link add br0 type bridge && ip link add eth0 type veth peer name eth1 && ' +
  'ip rule add ipproto tcp dport 1 lookup 9 && nsenter --net --target $$ true';

const REQUIREMENTS = {
  linux: ['Linux', () => process.platform === 'linux'],
  'util-linux': [
    'prlimit and script of util-linux',
    () => runs('prlimit', '--version') && runs('script', '--version'),
  ],
  'request-threads': ['a Node.js that can move sockets between threads', serversPostSockets],
  zstd: ['a Node.js with built-in Zstandard', () => zstdEncoder() !== undefined],
  python: [
    'Python 3.14 with pip',
    () => runs('python3', '-c', 'import pip, sys; sys.exit(sys.version_info < (3, 14))'),
  ],
  go: ['Go', () => runs('go', 'version')],
  maven: ['Java and Maven', () => runs('mvn', '-version')],
  'recommended-nats': ['a nats-server that recovers from a full disk', hasNewNats],
  history: ['a clone with the commit of the previous release', hasReleasedCommit],
  mounts: [
    'permission to mount file systems on loop devices',
    () => runs('unshare', '--mount', 'true') && runs('losetup', '--find'),
  ],
  namespaces: [
    'permission to create network namespaces, with bridges and routing rules',
    () => runs('unshare', '--net', 'sh', '-c', NETWORK_TRIAL),
  ],
  cgroups: ['permission to create a memory cgroup', canLimitMemory],
} as const satisfies Record<string, readonly [description: string, isMet: () => boolean]>;

type Requirement = keyof typeof REQUIREMENTS;

declare module 'vitest' {
  interface TaskMeta {
    unmet?: { readonly requirement: string; readonly reason: string };
  }
}

export function isMet(requirement: Requirement): boolean {
  return REQUIREMENTS[requirement][1]();
}

/** Returns the options of a test or suite that is skipped unless the machine has all of these. */
export function needs(...requirements: readonly Requirement[]) {
  const unmet = requirements.find((requirement) => !isMet(requirement));
  return unmet === undefined ? {} : skipped(unmet, `needs ${REQUIREMENTS[unmet][0]}`);
}

/** Returns the options of a test for an example of the docs that no test machine can run. */
export function needsDeployment(reason: string) {
  return skipped('deployment', reason);
}

function skipped(requirement: string, reason: string) {
  return { skip: true, meta: { unmet: { requirement, reason } } };
}

/** A soak starts servers with other versions of Node.js than that of the tests. */
function serversPostSockets(): boolean {
  const node = testSetting('TESSERA_TEST_NODE');
  if (node === undefined) return canPostSockets();
  // A version that cannot load TypeScript is too old as well.
  const probe = `import { canPostSockets } from './src/host/threads/thread-messages.ts';
    process.exit(canPostSockets() ? 0 : 1);`;
  return runs(node, '--input-type=module', '--eval', probe);
}

function canLimitMemory(): boolean {
  const group = newMemoryGroup(2 ** 30);
  group?.remove();
  return group !== undefined;
}
