/**
 * The addresses of a cluster's NATS servers, and the credentials for them. Error messages never
 * include anything that could be a password.
 */
import { ConfigError } from './config-error.ts';
import type { OptionName } from './options.ts';

export interface NatsConfig {
  /** Addresses in the form `host:port`. */
  readonly servers: readonly string[];
  /** Whether TLS is required. */
  readonly needsTls: boolean;
  readonly login: NatsLogin;
  /** Addresses of the servers' monitoring in the form `host:port`. */
  readonly monitors: readonly string[];
}

/** A user and password, or a token. Empty for servers without authentication. */
export type NatsLogin =
  | { readonly user: string; readonly pass: string }
  | { readonly token: string }
  | Readonly<Record<never, never>>;

/** Credentials in any one address apply to all servers. */
const ADDRESS = /^(?:(nats|tls):\/\/)?(?:([^/@]*)@)?([^/@]+)\/?$/i;

/** The port for monitoring in deploy/nats-server.conf. */
const MONITOR_PORT = 8222;

/** Returns undefined for a single server. */
export function natsConfig(value: (name: OptionName) => string): NatsConfig | undefined {
  const addresses = wordsOf(value('nats'));
  const [user, password] = [value('nats-user'), value('nats-password')];
  if (addresses.length === 0) {
    if (user === '' && password === '') return undefined;
    throw new ConfigError('nats-user or nats-password is given without nats');
  }
  if (user !== '' && password === '') {
    throw new ConfigError('nats-user is given without nats-password; give both');
  }
  const parsed = addresses.map(addressOf);
  const servers = parsed.map(({ server }) => server);
  return {
    servers,
    monitors: monitorsOf(value('nats-monitors'), servers),
    // One `tls://` address requires TLS for all, because servers advertise their peers to clients.
    needsTls: parsed.some(({ scheme }) => scheme === 'tls'),
    login:
      password === ''
        ? (parsed.find(({ login }) => login !== undefined)?.login ?? {})
        : loginOf(user, password),
  };
}

function wordsOf(text: string): readonly string[] {
  return text.split(/[\s,]+/).filter(Boolean);
}

function monitorsOf(text: string, servers: readonly string[]): readonly string[] {
  const given = wordsOf(text);
  for (const monitor of given) {
    if (/^[^/@]+$/.test(monitor) && URL.canParse(`http://${monitor}`)) continue;
    throw new ConfigError(`nats-monitors has '${monitor}'; expected host:port`);
  }
  if (given.length > 0) return given;
  const usual = servers.map((server) => {
    return `${new URL(`http://${server}`).hostname}:${MONITOR_PORT}`;
  });
  return [...new Set(usual)];
}

function loginOf(user: string, pass: string): NatsLogin {
  if (user !== '') return { user, pass };
  return pass === '' ? {} : { token: pass };
}

function addressOf(text: string): {
  readonly scheme: string;
  readonly server: string;
  readonly login: NatsLogin | undefined;
} {
  const [, scheme = 'nats', written, server = ''] = ADDRESS.exec(text) ?? [];
  if (server === '' || !URL.canParse(`http://${server}`)) {
    const redacted = text.replace(/.*@/, '…@');
    throw new ConfigError(`nats has '${redacted}'; expected host:port or tls://host:port`);
  }
  const login = written === undefined ? undefined : writtenLogin(written);
  return { scheme: scheme.toLowerCase(), server, login };
}

/** Parses the userinfo of a URL: `user:password`, or a token. */
function writtenLogin(text: string): NatsLogin {
  const { username, password } = new URL(`http://${text}@host`);
  const [user, pass] = [username, password].map(decodeURIComponent);
  return user === undefined || pass === undefined || pass === ''
    ? loginOf('', user ?? '')
    : { user, pass };
}
