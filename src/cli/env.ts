/**
 * `tessera env`: prints the running server's environment variables again. Only shell commands go to
 * stdout, so that `eval "$(tessera env)"` works.
 */
import { resolve } from 'node:path';
import { OWN_COMMAND } from '../host/process/own-command.ts';
import { regionInUse } from './client.ts';
import { defaultDirectory } from './endpoint-flags.ts';
import { CommandError, EXIT, exitWith } from './exit.ts';
import { consoleLink, endpointLines, keyText, regionText } from './export-lines.ts';
import type { EndpointFlags } from './flags.ts';
import { findRunningServer } from './running-server.ts';
import { writeOut } from './write-out.ts';

export async function printEnvironment({ data }: Pick<EndpointFlags, 'data'>): Promise<void> {
  const dataDir = resolve(data ?? defaultDirectory());
  const running = findRunningServer(dataDir);
  if (running === undefined) {
    const advice = `Start one with \`${OWN_COMMAND} serve\`, or specify its data directory with --data.`;
    exitWith(new CommandError(EXIT.cannotConnect, `no server is ready on ${dataDir}. ${advice}`));
  }
  const { url, accessKey } = running;
  const region = regionInUse();
  const key = accessKey ? ` ${keyText(accessKey)}` : '';
  const lines = [...endpointLines(url), `export ${regionText(region)}${key}`];
  await writeOut(lines.map((line) => `${line.trim()}\n`).join(''));
  process.stderr.write(`Console: ${consoleLink(url, accessKey, region)}\n`);
}
