/**
 * `tessera doctor`: diagnoses a server or cluster and suggests fixes.
 *
 *   the server that is named ──► /ready, with its findings ─────────────┐
 *                            └─► SHOW MEMBERS ──► /ready of each member ─┴─► sentences, exit code
 *
 * Each process checks its own health (api/admin/findings.ts). This command adds only what a process
 * cannot know: that it is unreachable, and its clock skew relative to this machine.
 */
import { get as getPlainly, type IncomingMessage } from 'node:http';
import { get as getSecurely } from 'node:https';
import { text as textOf } from 'node:stream/consumers';
import { QueryCommand } from '@aws-sdk/client-timestream-query';
import type { Finding } from '../api/admin/api.ts';
import { DOCTOR_WAIT_MS_MAX } from '../base/limits/time.ts';
import { findServer, queryClient, type ServerAddress } from './client.ts';
import { EXIT, exitWith } from './exit.ts';
import { explainFailure } from './explain-failure.ts';
import type { EndpointFlags } from './flags.ts';
import { agentFor } from './secure-agent.ts';
import { writeOut } from './write-out.ts';

/** Tolerated clock skew, which allows for response latency. */
const CLOCK_SECONDS_MAX = 60;
const RUNBOOKS = 'docs/guides/runbooks.md';

type Problem = Pick<Finding, 'text' | 'advice'> & Partial<Finding>;

interface ReadyPage {
  readonly status: string;
  readonly step?: string;
  readonly reason?: string;
  readonly findings?: readonly Finding[];
}

interface Member {
  readonly name: string;
  readonly url: string;
  readonly state: string;
}

export async function doctor(flags: EndpointFlags): Promise<void> {
  const server = findServer(flags, 'QUERY');
  const found = new Map<string, readonly Problem[]>();
  const own = await examine(server).catch((error) => exitWith(explainFailure(error, server)));
  try {
    const members = await membersOf(server);
    await Promise.all(
      members.map(async (member) => {
        found.set(`${member.name}, ${member.url}`, await examineMember(member));
      }),
    );
    found.set(server.url, own);
  } catch (error) {
    const text = `It did not list its members: ${explainFailure(error, server).message}.`;
    found.set(server.url, [...own, { text, advice: '' }]);
  }
  const all = [...found.values()].flat();
  const shared = new Map(all.filter(isShared).map((problem) => [problem.text, problem]));
  const parts = [...found].sort().map(([who, problems]) => {
    return textAbout(
      who,
      problems.filter((problem) => !isShared(problem)),
    );
  });
  if (shared.size > 0) parts.unshift(textAbout('The cluster', [...shared.values()]));
  await writeOut(parts.join(''));
  if (all.length > 0) process.exitCode = EXIT.failed;
}

function isShared(problem: Problem): boolean {
  return problem.isShared === true;
}

/** Fetches a process's health findings. */
async function examine(
  target: Pick<ServerAddress, 'url' | 'running'>,
): Promise<readonly Problem[]> {
  const response = await get(target);
  const page = JSON.parse(await textOf(response)) as ReadyPage;
  const { findings = [] } = page;
  return [...statusProblems(page), ...clockProblems(response), ...findings];
}

function statusProblems({ status, step, reason, findings = [] }: ReadyPage): readonly Problem[] {
  if (status === 'starting') {
    return [{ text: `It is starting: ${step}.`, advice: 'Wait until that is done.' }];
  }
  if (status === 'draining') {
    return [{ text: 'It is shutting down.', advice: 'Restart it unless a supervisor does.' }];
  }
  // A wrong clock is a finding as well.
  if (reason === undefined || findings.some(({ name }) => name === 'clock-wrong')) return [];
  return [{ text: `It gets no requests: ${reason}.`, advice: 'See its log for details.' }];
}

function clockProblems({ headers }: IncomingMessage): readonly Problem[] {
  const seconds = Math.round((Date.parse(headers.date ?? '') - Date.now()) / 1000);
  if (!(Math.abs(seconds) > CLOCK_SECONDS_MAX)) return [];
  const where = seconds > 0 ? 'ahead of' : 'behind';
  return [
    {
      text: `Its clock is ${Math.abs(seconds)} s ${where} the one here.`,
      advice: 'Correct the wrong clock: requests are rejected at a skew of 15 minutes.',
      runbook: 'clock-wrong',
    },
  ];
}

/** The other members of the server's cluster. A single server has no zone. */
async function membersOf(server: ServerAddress): Promise<readonly Member[]> {
  const client = queryClient(server);
  const { Rows = [] } = await client.send(new QueryCommand({ QueryString: 'SHOW MEMBERS' }));
  return Rows.flatMap(({ Data = [] }) => {
    const [name = '', zone, url = '', state = ''] = Data.map(({ ScalarValue }) => ScalarValue);
    return zone === undefined || url === server.url || state === 'left' ? [] : { name, url, state };
  });
}

async function examineMember({ url, state }: Member): Promise<readonly Problem[]> {
  try {
    return await examine({ url, running: undefined });
  } catch (error) {
    const { message } = error as Error;
    if (state !== 'silent') {
      const text = `It cannot be reached from here: ${message}.`;
      return [
        { text, advice: 'The other members can reach it; run this command from their network.' },
      ];
    }
    const advice = 'Start it again before another one fails.';
    return [
      { text: 'No other member receives its heartbeats.', advice, runbook: 'one-server-out' },
    ];
  }
}

function get(target: Pick<ServerAddress, 'url' | 'running'>): Promise<IncomingMessage> {
  const agent = agentFor(target);
  const send = agent === undefined ? getPlainly : getSecurely;
  const signal = AbortSignal.timeout(DOCTOR_WAIT_MS_MAX);
  return new Promise((resolve, reject) => {
    const url = new URL('ready?fresh', `${target.url}/`);
    send(url, { signal, ...(agent && { agent }) }, resolve).on('error', reject);
  });
}

function textAbout(who: string, problems: readonly Problem[]): string {
  if (problems.length === 0) return `${who}: nothing is wrong\n`;
  const lines = problems.map(({ text, advice, runbook }) => {
    const more = runbook === undefined ? '' : ` (${RUNBOOKS}#${runbook})`;
    return `  * ${`${text} ${advice}`.trim()}${more}\n`;
  });
  return `${who}:\n${lines.join('')}`;
}
