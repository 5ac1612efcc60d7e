/**
 * `tessera serve --cells N`: runs N cells as child processes, each with its own data directory, and
 * endpoint discovery in this process. It is meant for evaluation and tests. Across machines, each
 * cell is started separately with a cells file (docs/guides/cells.md).
 *
 * The memory limits are split among the cells. CPU and disk are shared, so a busy cell slows the
 * others down.
 */
import { resolve } from 'node:path';
import type { Config } from '../../host/config/config.ts';
import { newTemporaryDirectory, removeDirectory } from '../../host/files/scratch-directory.ts';
import type { Logger } from '../../host/logger.ts';
import { VERSION } from '../../host/process/version.ts';
import { urlOf } from '../../server/network/endpoints.ts';
import { startDiscovery } from '../../server/processes/discovery-server.ts';
import { explainStart } from '../../server/processes/start-failure.ts';
import { bannerKeyText, endpointLines, regionText } from '../export-lines.ts';
import { NEXT_STEPS } from '../next-steps.ts';
import { type HeldDirectory, holdDirectory } from '../processes/held-directory.ts';
import { serverProcess } from '../processes/server-process.ts';
import { SupervisedProcess } from '../processes/supervised-process.ts';
import type { ServeFlags, StartDeps, Started } from '../started.ts';
import { type CellAddress, DISCOVERY_HOST, findCellAddresses } from './cell-addresses.ts';
import { type CellsDirectory, firstAccountOf, openCellsDirectory } from './cells-directory.ts';

/** Keeps a crash-looping cell from starving the others of CPU. */
const RESTART_PAUSE_MS = 1000;

/** Throws StartFailure. */
export async function serveCells(deps: StartDeps): Promise<Started> {
  const { config, logger } = deps;
  const startedMs = performance.now();
  const directory = await holdCells(config, logger);
  const running: { stop(): Promise<void> }[] = [];
  const stop = async (): Promise<void> => {
    await Promise.all(running.map((each) => each.stop()));
    await directory.release();
  };
  try {
    const { port, addresses } = await findCellAddresses(config.cells, config.port);
    const files = openCellsDirectory(directory.path, addresses, schemeOf(config));
    const { cellsFile, credentialsFile } = files;
    const own = { ...config, port, host: DISCOVERY_HOST, cellsFile, credentialsFile };
    const discovery = await startDiscovery(own, logger);
    running.push(discovery);
    const starts = addresses.map(async (address, at) => {
      const flags = {
        ...deps.flags,
        ...cellFlags(config, { directory: directory.path, files, cellAddress: address, at }),
      };
      running.push(
        await SupervisedProcess.start({
          name: address.name,
          kind: serverProcess(flags),
          restartPauseMs: RESTART_PAUSE_MS,
          logger,
        }),
      );
    });
    const failed = (await Promise.allSettled(starts)).find(({ status }) => status === 'rejected');
    if (failed?.status === 'rejected') throw failed.reason;
    const readyMs = Math.round(performance.now() - startedMs);
    const banner = cellsBanner({ config, url: discovery.url, addresses, files, readyMs });
    return { banner, stop };
  } catch (error) {
    await stop();
    throw explainStart(error, { ...config, dataDir: directory.path });
  }
}

function schemeOf({ tls }: Config): 'http' | 'https' {
  return tls === undefined ? 'http' : 'https';
}

/** Locks the data directory against other servers. */
async function holdCells(config: Config, logger: Logger): Promise<HeldDirectory> {
  if (config.inMemory) {
    const path = await newTemporaryDirectory();
    return { path, release: () => removeDirectory(path) };
  }
  const path = resolve(config.dataDir);
  try {
    return await holdDirectory(path, logger);
  } catch (error) {
    throw explainStart(error, { ...config, dataDir: path });
  }
}

function cellFlags(
  config: Config,
  cell: {
    readonly directory: string;
    readonly files: CellsDirectory;
    readonly cellAddress: CellAddress;
    readonly at: number;
  },
): ServeFlags {
  const { files, cellAddress: address } = cell;
  const share = (bytes: number): string => String(Math.floor(bytes / config.cells));
  return {
    cells: '1',
    cell: address.name,
    'cells-file': files.cellsFile,
    'credentials-file': files.credentialsFile,
    'account-id': firstAccountOf(cell.at),
    host: address.host,
    port: String(address.port),
    data: `${cell.directory}/cells/${address.name}`,
    'memory-limit': share(config.processBytesMax),
    'memory-store-limit': share(config.memoryStoreBytesMax),
    'query-memory-limit': share(config.queryMemoryBytesMax),
    'object-cache-limit': config.objectCacheGrows ? 'auto' : share(config.objectCacheBytesMax),
  };
}

function cellsBanner(started: {
  readonly config: Config;
  readonly url: string;
  readonly addresses: readonly CellAddress[];
  readonly files: CellsDirectory;
  readonly readyMs: number;
}): readonly string[] {
  const { config, url, addresses, files, readyMs } = started;
  const scheme = schemeOf(config);
  const cells = new Map(addresses.map(({ name, host, port }) => [name, urlOf(scheme, host, port)]));
  // The SDK for JavaScript, which the commands below use, keeps the port that it was given.
  const isOneForAll = addresses.every(({ port }) => String(port) === new URL(url).port);
  const linesFor = (cell: string): readonly string[] =>
    isOneForAll ? [] : endpointLines(cells.get(cell) ?? url);
  return [
    `tessera ${VERSION}   ${addresses.length} cells ready in ${(readyMs / 1000).toFixed(1)} s`,
    `  API        ${url}   tells each account its cell`,
    `  Cells      ${[...cells].map(([name, at]) => `${name} at ${at}`).join(', ')}`,
    `  Accounts   ${files.cellsFile}   \`tessera cells move\` moves one`,
    '  Point AWS SDKs here:',
    ...(isOneForAll ? endpointLines(url) : []),
    `    export ${regionText(config.region)}`,
    ...files.accounts.flatMap(({ id, cell, key }) => [
      `  and for account ${id}, in ${cell}:`,
      ...linesFor(cell),
      `    export ${bannerKeyText(key, files.credentialsFile)}`,
    ]),
    NEXT_STEPS,
  ];
}
