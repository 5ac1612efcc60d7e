/** Explains why a request failed, in a sentence for the terminal that names the address. */
import { OWN_COMMAND } from '../host/process/own-command.ts';
import { REAL_SERVICE, type ServerAddress } from './client.ts';
import { CommandError, EXIT } from './exit.ts';

/** System error codes that mean that the server is unreachable. */
const CONNECTION_ERRORS = [
  'ECONNREFUSED',
  'ECONNRESET',
  'EAI_AGAIN',
  'EHOSTUNREACH',
  'ENETUNREACH',
  'ENOTFOUND',
  'EPIPE',
  'ETIMEDOUT',
];

interface Failure {
  readonly name: string;
  readonly message: string;
  readonly code?: string;
  readonly cause?: { readonly code?: string };
  /** The cause of a failed discovery, about which the SDK's own message says nothing. */
  readonly reason?: unknown;
}

/** Whether the server was unreachable, as opposed to rejecting the request. */
export function isConnectionError(error: unknown): boolean {
  return connectionErrorOf(error as Failure) !== undefined;
}

function connectionErrorOf({ code, cause }: Failure): string | undefined {
  return CONNECTION_ERRORS.find((known) => known === (code ?? cause?.code));
}

export function explainFailure(error: unknown, server: ServerAddress): CommandError {
  if (error instanceof CommandError) return error;
  const { name, message, code, reason } = error as Failure;
  if (reason instanceof Error) return explainFailure(reason, server);
  // The message about a file of the user names it.
  if (name === 'FileError') return new CommandError(EXIT.failed, message);
  if (name === 'AmbiguousLines' || name === 'OverlappingFiles')
    return new CommandError(EXIT.usage, message);
  const { url, urlSource } = server;
  const where = urlSource === undefined ? url : `${url} (from ${urlSource})`;
  const connectionError = connectionErrorOf(error as Failure);
  if (connectionError !== undefined) {
    return new CommandError(
      EXIT.cannotConnect,
      `no server answers at ${where}: ${connectionError}. ${whatToDo(server)}`,
    );
  }
  if (/CERT|ISSUER|SIGNATURE/.test(code ?? '')) {
    return new CommandError(
      EXIT.cannotConnect,
      `the certificate at ${where} was rejected: ${message}. To trust a private CA, set ` +
        'NODE_EXTRA_CA_CERTS to its certificate file.',
    );
  }
  if (name === 'CredentialsProviderError' || name === 'UnrecognizedClientException') {
    const variables = server.isTarget
      ? 'TESSERA_ACCESS_KEY and TESSERA_SECRET_KEY'
      : 'AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY';
    return new CommandError(
      EXIT.failed,
      `the server at ${where} does not know this access key. Set ${variables} ` +
        'to one of its keys, or specify its data directory with --data.',
    );
  }
  if (name === 'UnknownOperationException') {
    return new CommandError(
      EXIT.failed,
      `${url} is for discovery only. Set AWS_ENDPOINT_URL_TIMESTREAM_QUERY and _WRITE to it ` +
        'instead of --endpoint.',
    );
  }
  // The SDK complains about JSON or XML when the server speaks another protocol.
  const isOther = name === 'SyntaxError' || /^(UnknownError|Unknown)$/.test(name);
  if (isOther) {
    const [complaint] = message.split('\n');
    return new CommandError(
      EXIT.failed,
      `the server at ${where} is not Timestream-compatible: ${complaint}`,
    );
  }
  // An exception of Timestream is about the request, and any other error needs the address it came
  // from.
  const who = name.endsWith('Exception') ? '' : `, from ${where}`;
  return new CommandError(EXIT.failed, `${name}: ${message}${who}`);
}

function whatToDo({ url, urlSource, dataDir }: ServerAddress): string {
  if (url === REAL_SERVICE) return 'Check the network and AWS_REGION.';
  if (urlSource === undefined) {
    return `No server is ready on ${dataDir} either: start one with \`${OWN_COMMAND} serve\`, or specify its data directory with --data.`;
  }
  return urlSource.startsWith('AWS_') ? `Start it, or unset ${urlSource}.` : 'Is it running?';
}
