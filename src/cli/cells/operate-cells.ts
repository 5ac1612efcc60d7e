/** `tessera cells list`, `move`, `remove` and `revive`. By default they use the files of `serve --cells`. */
import { join } from 'node:path';
import { MOVE_CALL_MS_MAX } from '../../base/limits/cells.ts';
import type { Placement } from '../../catalog/api.ts';
import {
  AccountMove,
  CellDirectory,
  CellRefusal,
  CellSecrets,
  type CellsJson,
  parseCells,
} from '../../cells/api.ts';
import { systemClock } from '../../host/clock.ts';
import { settingsOf, storeConfig } from '../../host/config/config.ts';
import { credentialsFileOf, readCredentials } from '../../host/credentials.ts';
import { Outgoing } from '../../host/network/outgoing.ts';
import { systemTimers } from '../../host/timers.ts';
import { readPem } from '../../host/tls/certificate.ts';
import { cellClients } from '../../server/cells/cell-links.ts';
import { type CellsSource, openCellsSource } from '../../server/cells/cells-source.ts';
import { CommandError, EXIT, exitWith } from '../exit.ts';
import { sizeText } from '../inspect/text.ts';
import { flagsByName } from '../setting-flags.ts';
import { Progress } from '../transfer/progress.ts';

type Flags = Record<string, string | boolean>;
type Cells = Awaited<ReturnType<typeof openCells>>;

const LIST_MS_MAX = 10_000;

export function listCells(flags: Flags): Promise<void> {
  return withCells(flags, LIST_MS_MAX, async ({ directory, cellNamed, accountIds }) => {
    for (const { name, addresses } of directory.all.values()) {
      const load = await cellNamed(name)('load', {}).catch((error: Error) => error);
      if (load instanceof Error) {
        say(`${name}  ${load.message}`);
        process.exitCode = EXIT.failed;
        continue;
      }
      say(
        `${name}  ${addresses?.ingest.origin}  members: ${load.members}  memory store: ${Math.round(load.memoryShare * 100)} %`,
      );
      const objections = new Map(load.objections);
      if (objections.size > 0) process.exitCode = EXIT.failed;
      const known = new Map(load.accounts.map((account) => [account.accountId, account]));
      for (const id of [...new Set([...accountIds, ...known.keys()])].sort()) {
        const { tables = 0, bytes = 0, placement } = known.get(id) ?? {};
        const isAssigned = directory.cellOf(id).name === name;
        if (
          placement
            ? placement.phase === 'removed'
            : tables === 0 && !(isAssigned && accountIds.has(id))
        )
          continue;
        const recorded = placement ? stateText(placement) : isAssigned ? 'served' : 'not served';
        const state = objections.has(id) ? `refused: ${objections.get(id)}` : recorded;
        say(`  ${id}  tables: ${tables}  sealed: ${sizeText(bytes)}  ${state}`);
      }
    }
  });
}

function stateText({ phase, cell, untilMs, hasDiverged, removing }: Placement): string {
  if (removing) return 'old copy, being removed';
  if (hasDiverged) return 'set aside, kept until it is removed';
  if (phase === 'serving') return 'served';
  if (phase === 'receiving' || phase === 'installing') return `arriving from ${cell}`;
  if (phase !== 'left') return `moving to ${cell}`;
  return untilMs === undefined
    ? `switching to ${cell}`
    : `old copy, kept until ${new Date(untilMs).toISOString()}`;
}

export function moveAccount(accountId: string, flags: Flags): Promise<void> {
  return withCells(flags, MOVE_CALL_MS_MAX, async (cells) => {
    const [move, to] = [moveOf(accountId, flags, cells), `${flags['to']}`];
    if (flags['abandon']) return say(`Account ${accountId} stays in ${await move.abandon(to)}.`);
    await move.moveTo(to).catch((error: Error) => {
      throw error instanceof CellRefusal
        ? error
        : new Error(`${error.message}; run the command again to resume, or add --abandon`);
    });
    await assign(cells.source, accountId, to);
  });
}

export function reviveCopy(accountId: string, flags: Flags): Promise<void> {
  return withCells(flags, MOVE_CALL_MS_MAX, async (cells) => {
    const [cell, all] = [`${flags['in']}`, [...cells.directory.all.keys()]];
    const former = await moveOf(accountId, flags, cells).revive(cell, all, flags['force'] === true);
    for (const name of former) say(`${name} keeps its copy until \`cells remove\` gives it up.`);
    await assign(cells.source, accountId, cell);
  });
}

export function removeCopy(accountId: string, flags: Flags): Promise<void> {
  return withCells(flags, MOVE_CALL_MS_MAX, async (cells) => {
    await moveOf(accountId, flags, cells).removeFrom(`${flags['from']}`);
    say(`${flags['from']} removes its copy of account ${accountId} in ${flags['keep']} h.`);
  });
}

async function assign(source: CellsSource, accountId: string, cell: string): Promise<void> {
  say(`${cell} serves account ${accountId}.`);
  try {
    const file = JSON.parse(await source.read()) as CellsJson;
    if (file.accounts?.[accountId] === cell) return;
    const accounts = { ...file.accounts, [accountId]: cell };
    await source.write(`${JSON.stringify({ ...file, accounts }, null, 2)}\n`);
  } catch (error) {
    const { message } = error as Error;
    throw new Error(`enter that in the cells file, which could not be changed: ${message}`);
  }
}

function moveOf(
  accountId: string,
  flags: Flags,
  { directory, cellNamed, accountIds }: Cells,
): AccountMove {
  if (!accountIds.has(accountId))
    throw new CommandError(
      EXIT.usage,
      `no key of the credentials file has the accountId '${accountId}'`,
    );
  return new AccountMove({
    accountId,
    assigned: directory.cellOf(accountId).name,
    cellNamed,
    pauseMsMax: amountOf('max-pause', flags['maxPause'] ?? '0') * 1000,
    keepMs: amountOf('keep', flags['keep'] ?? '0') * 3_600_000,
    leavesFiles: flags['leaveFiles'] === true,
    clock: systemClock,
    timers: systemTimers,
    say,
    onCopying(files, bytes) {
      if (files > 0)
        say(`copying ${sizeText(bytes)} in ${files === 1 ? 'one file' : `${files} files`}`);
      return new Progress('copying', bytes);
    },
  });
}

function amountOf(name: string, value: unknown): number {
  if (/^\d{1,5}(\.\d+)?$/.test(`${value}`)) return Number(value);
  throw new CommandError(EXIT.usage, `${name} is '${value}'; expected a number`);
}

async function withCells(
  flags: Flags,
  timeoutMs: number,
  use: (cells: Cells) => Promise<void>,
): Promise<void> {
  // The timers of a move would not keep the process alive.
  const alive = setInterval(() => {}, timeoutMs);
  try {
    await use(await openCells(flags, timeoutMs));
  } catch (error) {
    exitWith(
      error instanceof CommandError
        ? error
        : new CommandError(EXIT.failed, (error as Error).message),
    );
  } finally {
    clearInterval(alive);
  }
}

async function openCells(flags: Flags, timeoutMs: number) {
  const value = settingsOf({ flags: flagsByName(flags), environment: process.env });
  const path = value('cells-file') || join(value('data'), 'cells.json');
  const source = await openCellsSource(path, {
    store: storeConfig(value),
    region: value('region'),
  });
  const directory = new CellDirectory(parseCells(await source.read()), undefined);
  const credentials = readCredentials(
    value('credentials-file') || credentialsFileOf(value('data')),
  );
  const authorities = value('tls-ca') && readPem('tls-ca', value('tls-ca'));
  const outgoing = new Outgoing({
    authorities: () => authorities,
    name: value('tls-name') || undefined,
    onRefusal: () => {},
  });
  const clientOf = cellClients(outgoing, new CellSecrets(credentials), timeoutMs);
  const cellNamed = (name: string) => {
    const cell = directory.all.get(name);
    if (cell === undefined) throw new CellRefusal(`${path} has no cell '${name}'`);
    return clientOf(cell);
  };
  return {
    source,
    directory,
    cellNamed,
    accountIds: new Set(credentials.keys.flatMap(({ accountId }) => accountId ?? [])),
  };
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
