/**
 * Diagnoses why a NATS server rejected this process from how the connection attempt ended:
 *
 *     greeting ──► handshake ──► certificate ──► login        the step at which it ended
 *
 * A server usually gives a reason. If it only closes the connection, the step shows what it
 * rejected.
 */
import { errors, type ServerInfo } from '@nats-io/transport-node';
import type { NatsLogin } from '../../host/config/nats-config.ts';

/** The step the server is verifying. 'certificate' occurs only if it requests one. */
export type ConnectStep = 'greeting' | 'handshake' | 'certificate' | 'login';

export interface ConnectAttempt {
  readonly step: ConnectStep;
  readonly greeting: ServerInfo | undefined;
  /** Undefined if the server has closed the connection. */
  readonly error: Error | undefined;
  /** The first bytes that came after the login. */
  readonly answer: string;
  readonly login: NatsLogin;
}

/** The server is reachable, but cannot be used until a configuration changes. */
export class Refusal extends Error {
  override readonly name = 'Refusal';
  /** Whether the rejection was explicit. A server that is shutting down also closes connections. */
  readonly isExplicit: boolean;

  constructor(message: string, { isExplicit = true } = {}) {
    super(message);
    this.isExplicit = isExplicit;
  }
}

const CERTIFICATE = 'rejected the certificate in tls-cert';
const ENDED = 'it closed the connection without giving a reason';
/** Error codes for a connection closed by the peer. */
const ENDED_CODES = ['ECONNRESET', 'EPIPE', 'ECONNABORTED'];
/** TLS handshake alerts that concern the client certificate. */
const CERTIFICATE_ALERT = /_ALERT_.*(CERTIFICATE|UNKNOWN_CA|ACCESS_DENIED)/;

/** Returns undefined if the server did not respond, or the failure is not a rejection. */
export function refusalOf(attempt: ConnectAttempt): Refusal | undefined {
  const { step, greeting, error, login } = attempt;
  if (error instanceof Refusal) return error;
  if (greeting === undefined || error instanceof errors.TimeoutError) return undefined;
  if (error instanceof errors.AuthorizationError) return new Refusal(refusedLogin(login));
  const {
    code = '',
    reason,
    message,
  } = (error ?? {}) as Partial<NodeJS.ErrnoException & { readonly reason: string }>;
  if (error === undefined || ENDED_CODES.includes(code)) return diagnoseClose(attempt);
  if (/^E[A-Z]+$/.test(code)) return undefined;
  const why = /ISSUER|SELF_SIGNED|LEAF_SIGNATURE/.test(code)
    ? 'its certificate is not signed by a trusted CA; set tls-ca to the CA certificate file'
    : (reason ?? message);
  const isClientCertificate = step !== 'handshake' || CERTIFICATE_ALERT.test(code);
  return new Refusal(`${isClientCertificate ? CERTIFICATE : 'cannot be reached over TLS'}: ${why}`);
}

function refusedLogin(login: NatsLogin): string {
  if ('user' in login) return 'rejected nats-user and nats-password';
  if ('token' in login)
    return 'rejected nats-password, which is sent as a token because nats-user is not set';
  return 'requires authentication; set nats-user and nats-password';
}

/** Diagnoses a connection that the server closed without a TLS alert. */
function diagnoseClose({ step, greeting, answer, login }: ConnectAttempt): Refusal {
  const [, said] = /^-ERR '(.*)'/m.exec(answer) ?? [];
  if (said !== undefined)
    return new Refusal(`rejected the connection: ${said}`, { isExplicit: false });
  const what = (): string => {
    if (step === 'login' && greeting?.auth_required) return refusedLogin(login);
    if (greeting?.tls_verify) return CERTIFICATE;
    return step === 'login' ? 'cannot be used' : 'cannot be reached over TLS';
  };
  return new Refusal(`${what()}: ${ENDED}`, { isExplicit: false });
}
