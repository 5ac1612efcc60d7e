/**
 * `npm run bench -- policies [--rounds 30] [--requests 1000]`
 *
 * What policies cost the server's main thread: the same small requests, signed in turn by a key
 * that may do everything, by a user whose policies name tables, by one whose policies ask for a tag
 * of the table, and by one whose policies ask for the client's address as well, which has to be
 * judged anew for each request.
 *
 *   write   WriteRecords with 10 records
 *   query   the largest value in each minute of an hour, of one host; constants change each time
 *
 * Figures are CPU time as the kernel counts it (Linux), all of one run of one server: the median of
 * short rounds, which another signer begins each time, so that other work disturbs all alike.
 * Writes and queries have rounds of their own, and nobody has two rounds in a row, because requests
 * are some percent quicker after their like.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  CreateAccessKeyCommand,
  CreateUserCommand,
  IAMClient,
  PutUserPolicyCommand,
} from '@aws-sdk/client-iam';
import { cpuRows, type DataScope } from './dashboards/cpu-data.ts';
import { batches, recordOf } from './dashboards/formats.ts';
import { questionKinds } from './dashboards/questions.ts';
import { sqlOf } from './dashboards/sql.ts';
import { DIALECT } from './dashboards/tessera.ts';
import { numberFlag } from './flags.ts';
import { writeResults } from './json-file.ts';
import { sendAll } from './load.ts';
import { describeMachine, mainThreadMs, median } from './machine.ts';
import { BenchServer } from './server.ts';
import { type PreparedRequest, sign } from './signed-requests.ts';

const SCOPE: DataScope = { hosts: 10, hours: 3 };
const ROUNDS = numberFlag('rounds', 30);
const REQUESTS = numberFlag('requests', 1000);
const CONNECTIONS = 8;
const RECORDS_PER_REQUEST = 10;

const TABLE = 'arn:aws:timestream:*:*:database/bench/table/cpu';
const ALL = { Effect: 'Allow', Action: 'timestream:*', Resource: '*' };
const OF_TEAM = { StringEquals: { 'aws:ResourceTag/team': 'red' } };
const STATEMENTS = {
  'by table': [
    { Effect: 'Allow', Action: ['timestream:WriteRecords', 'timestream:Select'], Resource: TABLE },
    { Effect: 'Deny', Action: 'timestream:*', Resource: `${TABLE}-secret*` },
  ],
  'by tag': [{ ...ALL, Condition: OF_TEAM }],
  'by address': [
    { ...ALL, Condition: { ...OF_TEAM, IpAddress: { 'aws:SourceIp': '127.0.0.0/8' } } },
  ],
} as const;

interface Contestant {
  readonly kind: 'write' | 'query';
  readonly signer: string;
  readonly requests: readonly PreparedRequest[];
  /** Microseconds of the main thread for a request, in each round. */
  readonly roundsUs: number[];
}

const machine = describeMachine();
console.log(`machine   ${machine}`);
const folder = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
const server = await BenchServer.start(join(folder, 'data'));
try {
  await benchmark();
} finally {
  await server.stop('SIGTERM');
  rmSync(folder, { recursive: true, force: true });
}

async function benchmark(): Promise<void> {
  const Tags = [{ Key: 'team', Value: 'red' }];
  await server.call('CreateDatabase', { DatabaseName: 'bench' });
  await server.call('CreateTable', { DatabaseName: 'bench', TableName: 'cpu', Tags });
  const contestants = [...contestantsOf('owner', server.target)];
  for (const [name, Statement] of Object.entries(STATEMENTS)) {
    const key = await newUser(name.replace(' ', '-'), Statement);
    contestants.push(...contestantsOf(name, { ...server.target, ...key }));
  }
  await measure(contestants.filter(({ kind }) => kind === 'write'));
  await measure(contestants.filter(({ kind }) => kind === 'query'));
  const results: Record<string, number> = {};
  for (const { kind, signer, roundsUs } of contestants) {
    const us = Math.round(10 * median(roundsUs)) / 10;
    const more = 100 * (us / (results[`${kind}, owner`] ?? us) - 1);
    results[`${kind}, ${signer}`] = us;
    console.log(`${`${kind}, ${signer}`.padEnd(18)} ${us.toFixed(1)} µs  ${more.toFixed(1)} %`);
  }
  writeResults({ policies: { machine, main_thread_us: results } });
}

/** The first round writes the rows or warms the compilers up, and does not count. */
async function measure(contestants: readonly Contestant[]): Promise<void> {
  for (let round = 0; round <= ROUNDS; round++) {
    const first = round % contestants.length;
    for (const contestant of [...contestants.slice(first), ...contestants.slice(0, first)]) {
      const beforeMs = mainThreadMs(server.pid);
      await sendAll(server.port, contestant.requests, CONNECTIONS);
      const us = (1000 * (mainThreadMs(server.pid) - beforeMs)) / contestant.requests.length;
      if (round > 0) contestant.roundsUs.push(us);
    }
  }
}

async function newUser(UserName: string, Statement: object) {
  const { accessKeyId, secretAccessKey } = server.target;
  const iam = new IAMClient({
    endpoint: `http://127.0.0.1:${server.port}`,
    region: 'us-east-1',
    credentials: { accessKeyId, secretAccessKey },
  });
  await iam.send(new CreateUserCommand({ UserName }));
  const PolicyDocument = JSON.stringify({ Version: '2012-10-17', Statement });
  await iam.send(new PutUserPolicyCommand({ UserName, PolicyName: 'bench', PolicyDocument }));
  const { AccessKey } = await iam.send(new CreateAccessKeyCommand({ UserName }));
  iam.destroy();
  const { AccessKeyId = '', SecretAccessKey = '' } = AccessKey ?? {};
  return { accessKeyId: AccessKeyId, secretAccessKey: SecretAccessKey };
}

function contestantsOf(signer: string, target: BenchServer['target']): readonly Contestant[] {
  const format = { count: RECORDS_PER_REQUEST, write: recordOf, separator: ',' };
  const bodies = [...batches(cpuRows(SCOPE), format)].slice(0, REQUESTS);
  const writes = bodies.map((records) =>
    sign(
      target,
      'WriteRecords',
      `{"DatabaseName":"bench","TableName":"cpu","Records":[${records}]}`,
    ),
  );
  const [kind] = questionKinds(SCOPE, REQUESTS);
  const queries = (kind?.questions ?? []).map((question) =>
    sign(target, 'Query', { QueryString: sqlOf(question, DIALECT) }),
  );
  return [
    { kind: 'write', signer, requests: writes, roundsUs: [] },
    { kind: 'query', signer, requests: queries, roundsUs: [] },
  ];
}
