/**
 * The environment of every process that a test starts. It has none of the caller's settings, so a
 * test cannot write to their backup or use their AWS account. setup.ts makes it the environment of
 * the test itself, from which child processes inherit it.
 */
import { devNull, tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';

const CALLER = { ...process.env };
const SETTING = /^(TESSERA|AWS|OTEL|NATS)_/;
const NO_PROXY = [CALLER['NO_PROXY'] ?? CALLER['no_proxy'] ?? [], '127.0.0.1', 'localhost'].flat();

/** Benchmarks run a compiled copy of this file, so paths start from the working directory. */
export const GUARD = join(process.cwd(), 'test', 'harness', 'loopback-only.cjs');
/** Where the programs and libraries that tests install are kept for later runs. */
export const TOOLS = join(process.cwd(), 'node_modules', '.cache', 'test-tools');

/** The least that a child process gets. A test that builds an environment starts from this. */
export const MINIMAL_ENVIRONMENT = {
  PATH: [join(TOOLS, 'bin'), dirname(process.execPath), CALLER['PATH']].join(delimiter),
  TMPDIR: tmpdir(),
  NODE_OPTIONS: `--require=${JSON.stringify(GUARD)}`,
  AWS_EC2_METADATA_DISABLED: 'true',
  AWS_CONFIG_FILE: devNull,
  AWS_SHARED_CREDENTIALS_FILE: devNull,
  NO_PROXY: NO_PROXY.join(),
  no_proxy: NO_PROXY.join(),
  npm_config_offline: 'true',
  npm_config_update_notifier: 'false',
  // Container images often set this, and Python would then compile its clients at every start.
  PYTHONDONTWRITEBYTECODE: '',
  // Go keeps separate builds with and without cgo, and nats-server is built without it.
  CGO_ENABLED: '0',
  // The Go compiler otherwise spends much of its time on collecting garbage.
  GOGC: '400',
  // Java clients end before the optimizing compiler and the parallel collector pay off.
  JDK_JAVA_OPTIONS: '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC',
} as const;

/** Lets npm reach its registry. */
export const NPM_ONLINE = {
  npm_config_offline: 'false',
  // By default, npm repeats an unanswered request only after five minutes, when a test has given up.
  npm_config_fetch_timeout: '30000',
} as const;

export function scrub(environment: NodeJS.ProcessEnv): void {
  for (const name of Object.keys(environment)) {
    if (SETTING.test(name)) delete environment[name];
  }
  Object.assign(environment, MINIMAL_ENVIRONMENT);
}

/** Returns a variable with which the caller steers the tests themselves, such as their seed. */
export function testSetting(name: `TESSERA_${string}`): string | undefined {
  return CALLER[name];
}
