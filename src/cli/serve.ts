/**
 * `tessera serve`: starts a server and prints a short usage banner.
 *
 * It starts one of: a server (single, or one cell of several), endpoint discovery for remote cells,
 * several local cells as child processes, a cluster worker, or a cluster gateway.
 */
import { resolve } from 'node:path';
import type { Config } from '../host/config/config.ts';
import { retiredSettings, unknownSettings } from '../host/config/environment.ts';
import { memoryShares, memoryWarning } from '../host/config/memory-plan.ts';
import type { AccessKey } from '../host/credentials.ts';
import { createLogger, type Logger } from '../host/logger.ts';
import { nodeWarning } from '../host/process/node-support.ts';
import { OWN_COMMAND } from '../host/process/own-command.ts';
import { VERSION } from '../host/process/version.ts';
import { type RunningServer, startServer } from '../server/processes/server.ts';
import { checkedConfig } from './checked-config.ts';
import { EXIT } from './exit.ts';
import {
  consoleLink,
  endpointLines,
  fromHere,
  isTerminalOutput,
  keyIdText,
  keyText,
  regionText,
} from './export-lines.ts';
import { NEXT_STEPS } from './next-steps.ts';
import { type ReadyServer, removeReadyFile, writeReadyFile } from './ready-file.ts';
import { runUntilSignal } from './run-until-signal.ts';
import { announceServer } from './running-server.ts';
import type { ServeFlags, StartDeps, Started } from './started.ts';

/** The key for servers that accept any, because SDKs sign in any case. */
const ANY_KEY: AccessKey = { accessKeyId: 'any', secretAccessKey: 'any' };

export async function serve(flags: ServeFlags): Promise<void> {
  const config = checkedConfig(flags);
  const { logLevel: level, logFormat: format, cell } = config;
  const logger = createLogger({ level, format, cell });
  const warnings = [
    ...[nodeWarning(process.version, new Date()) ?? []].flat(),
    ...unknownSettings(process.env),
    ...retiredSettings(flags, process.env),
  ];
  for (const warning of warnings) logger.warn(warning);
  await runUntilSignal(() => start({ config, flags, logger }), logger);
}

async function start(deps: StartDeps): Promise<Started> {
  const { config, logger } = deps;
  if (config.cells > 1) {
    const { serveCells } = await import('./cells/serve-cells.ts');
    return await serveCells(deps);
  }
  removeReadyFile(config, logger);
  const { banner, stop, ...ready } = await startOne(config, logger);
  writeReadyFile(config, ready, logger);
  return {
    banner,
    stop() {
      removeReadyFile(config, logger);
      return stop();
    },
  };
}

async function startOne(config: Config, logger: Logger): Promise<Started & ReadyServer> {
  if (config.cellsFile !== undefined && config.cell === undefined) {
    const { startDiscovery } = await import('../server/processes/discovery-server.ts');
    const discovery = await startDiscovery(config, logger);
    const { url } = discovery;
    return { url, banner: discoveryBanner(config, url), stop: () => discovery.stop() };
  }
  if (config.cluster?.role === 'gateway') {
    const { startGateway } = await import('../server/processes/gateway-server.ts');
    const gateway = await startGateway(config, logger);
    const { url } = gateway;
    return { url, banner: gatewayBanner(config, url), stop: () => gateway.stop() };
  }
  logMemoryBudgets(config, logger);
  if (config.cluster?.role === 'worker') {
    const { startWorker } = await import('../server/processes/worker-server.ts');
    const worker = await startWorker(config, logger);
    const { url } = worker;
    return { url, banner: workerBanner(config, url), stop: () => worker.stop() };
  }
  const startedMs = performance.now();
  const running = await startServer(config, logger);
  const server = { ...running, url: fromHere(running.url) };
  const readyMs = Math.round(performance.now() - startedMs);
  const withdraw = announceServer(config, server, logger);
  return {
    url: server.url,
    accessKey: config.auth === 'none' ? ANY_KEY : server.accessKey,
    banner: serverBanner({ config, server, readyMs }),
    async stop() {
      withdraw();
      return (await server.stop()).isBackedUp ? EXIT.ok : EXIT.notBackedUp;
    },
  };
}

/** Logs each component's memory budget, to help diagnose an OOM kill. */
function logMemoryBudgets(config: Config, logger: Logger): void {
  logger.info({ memory: memoryShares(config) }, 'memory budget');
  const warning = memoryWarning(config);
  if (warning !== undefined) logger.warn(warning);
}

interface BannerOptions {
  readonly config: Config;
  readonly server: RunningServer;
  readonly readyMs: number;
}

function serverBanner({ config, server, readyMs }: BannerOptions): readonly string[] {
  const { cell, cellsFile } = config;
  return [
    `tessera ${VERSION}   ready in ${(readyMs / 1000).toFixed(1)} s${recoveredText(server)}`,
    `  API        ${server.url}   write + query${config.auth === 'none' ? ', any credentials' : ''}`,
    `  Console    ${consoleAddress(config, server)}`,
    ...(cell === undefined ? [] : [`  Cell       ${cell} of ${cellsFile}`]),
    `  Data       ${config.inMemory ? 'in memory only' : server.dataDir}`,
    `  Durability ${durabilityText(config)}`,
    ...(config.backup === undefined ? [] : [`  Backup     ${config.backup.target}`]),
    '  Point an AWS SDK here:',
    ...endpointLines(server.url),
    `    export ${regionText(config.region)} ${serverKeyText(config, server)}`,
    NEXT_STEPS,
  ];
}

function discoveryBanner({ cellsFile, region }: Config, url: string): readonly string[] {
  return [
    `tessera ${VERSION}   ready, for discovery only`,
    `  API        ${url}   tells each account its cell, and forwards to it`,
    `  Cells      ${cellsFile}`,
    '  Point AWS SDKs here, each with an access key of its account:',
    ...endpointLines(url),
    `    export ${regionText(region)}`,
    NEXT_STEPS,
  ];
}

function workerBanner({ cluster }: Config, url: string): readonly string[] {
  return [
    `tessera ${VERSION}   ready, as a worker in zone ${cluster?.zone}`,
    `  API        ${url}   for the members of its cluster only`,
  ];
}

function gatewayBanner({ cluster, region }: Config, url: string): readonly string[] {
  const zone = cluster?.zone;
  return [
    `tessera ${VERSION}   ready, as a gateway${zone ? ` in zone ${zone}` : ''}`,
    `  API        ${url}   forwards each request to a healthy member`,
    `  Console    ${url}/console`,
    '  Point AWS SDKs here, with an access key that the members know:',
    ...endpointLines(url),
    `    export ${regionText(region)}`,
  ];
}

/**
 * The key as the banner shows it. Banners end up in logs, so the secret is printed only to a
 * terminal, and only if the user has neither supplied it nor requested it in a ready-file.
 */
function serverKeyText(config: Config, { accessKey }: RunningServer): string {
  if (config.auth === 'none') return keyText(ANY_KEY);
  if (accessKey === undefined) return '  # and an access key of an account';
  return printsSecret(config) ? keyText(accessKey) : keyIdText(accessKey, secretHint(config));
}

function printsSecret({ readyFile, accessKey }: Config): boolean {
  return isTerminalOutput() && readyFile === undefined && accessKey === undefined;
}

function secretHint({ readyFile, accessKey, dataDir }: Config): string {
  if (readyFile !== undefined) return `its secret key is in ${readyFile}`;
  if (accessKey !== undefined) return 'and its secret key';
  const directory = `'${resolve(dataDir).replaceAll("'", "'\\''")}'`;
  return `to get its secret key, run: ${OWN_COMMAND} env --data ${directory}`;
}

/** A local console URL includes the credentials, if the banner shows the secret anyway. */
function consoleAddress(config: Config, { url, accessKey }: RunningServer): string {
  const isLocal = /^https?:\/\/(127\.|localhost|\[::1\])/.test(url);
  const isSigned = isLocal && printsSecret(config);
  return consoleLink(url, isSigned ? accessKey : undefined, config.region);
}

function durabilityText(config: Config): string {
  return config.inMemory
    ? 'none: everything is gone when this process ends'
    : 'acknowledged writes survive a crash of the process and of the machine (fdatasync)';
}

function recoveredText(server: RunningServer): string {
  const { rows } = server.recovered;
  return rows === 0 ? '' : `, ${rows} rows recovered from the log`;
}
