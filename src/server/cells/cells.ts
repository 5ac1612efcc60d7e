/**
 * The cells known to this process: just itself, or those in the cells file, which is reloaded when
 * it changes. An invalid version of the file is ignored. Of a file in a store, the data directory
 * has the last copy, with which the process starts while the store is down.
 */

import { existsSync, mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import {
  CellDirectory,
  InvalidCells,
  mismatchedAddresses,
  parseCells,
  singleCell,
} from '../../cells/api.ts';
import type { Config } from '../../host/config/config.ts';
import { followFiles, readText } from '../../host/files/followed-file.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { replaceFile } from '../../host/files/replace-file.ts';
import type { Logger } from '../../host/logger.ts';
import { systemTimers } from '../../host/timers.ts';
import { openCellsSource } from './cells-source.ts';

const LAST_COPY = 'cells-copy.json';

/** Throws InvalidCells, which names the file. */
export async function openCells(config: Config, logger: Logger): Promise<CellDirectory> {
  const { cellsFile: path, cell, publicUrl } = config;
  if (path === undefined) {
    return singleCell(publicUrl === undefined ? undefined : new URL(publicUrl));
  }
  const source = await openCellsSource(path, config);
  const copy = source.isRemote && !config.inMemory ? `${config.dataDir}/${LAST_COPY}` : undefined;
  const text = await source.read().catch((err: Error) => {
    if (copy === undefined || !existsSync(copy)) throw err;
    logger.warn({ err, path }, 'starting with the last copy of the cells file');
    return readText(nodeDisk, copy);
  });
  const accept = (version: string) => {
    const map = readMap(version, { path, cell });
    warnOfMismatches(map, config, logger);
    if (copy !== undefined) keepCopy(copy, version, logger);
    return map;
  };
  const cells = new CellDirectory(accept(text), cell);
  const failed = (err: unknown): void => {
    logger.error({ err, path }, 'the cells file cannot be used; keeping the last valid version');
  };
  followFiles({
    disk: nodeDisk,
    timers: systemTimers,
    paths: [path],
    read: source.read,
    texts: [text],
    failed,
    changed([now = '']) {
      try {
        cells.replace(accept(now));
        logger.info({ path }, 'the cells file has changed');
      } catch (error) {
        if (!(error instanceof InvalidCells)) throw error;
        failed(error);
      }
    },
  });
  return cells;
}

function warnOfMismatches(
  map: ReturnType<typeof parseCells>,
  config: Config,
  logger: Logger,
): void {
  const { cellsFile: path, cell, host, port } = config;
  const scheme = config.tls === undefined ? 'http' : 'https';
  const addresses = mismatchedAddresses(map, { cell, scheme, host, port });
  if (addresses.length === 0) return;
  logger.warn(
    { path, addresses },
    'the cells file has addresses with another scheme or port than this process. The SDK for ' +
      'JavaScript keeps both after discovery, and most other SDKs keep the scheme, so they cannot ' +
      'connect to these cells. Use one scheme and port everywhere, or give such clients the ' +
      'address of their cell',
  );
}

function keepCopy(path: string, text: string, logger: Logger): void {
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    replaceFile(path, text, 0o600);
  } catch (err) {
    logger.warn({ err, path }, 'no copy of the cells file can be kept');
  }
}

function readMap(
  text: string,
  { path, cell }: { readonly path: string; readonly cell: string | undefined },
): ReturnType<typeof parseCells> {
  try {
    const map = parseCells(text);
    if (cell === undefined || map.cells.has(cell)) return map;
    throw new InvalidCells(`there is no cell '${cell}', which this server is`);
  } catch (error) {
    if (!(error instanceof InvalidCells)) throw error;
    throw new InvalidCells(`${path}: ${error.message}`);
  }
}
