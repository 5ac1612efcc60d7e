/**
 * `npm run bench -- policies [--rounds 30] [--requests 1000] [--json FILE]`
 *
 * Measures the cost of policy evaluation on the server's main thread. The same small requests are
 * signed by four principals: a key with full access, a user whose policies name tables, a user with
 * a condition on a table tag, and a user with an additional condition on the client address, which
 * must be evaluated for every request.
 *
 *   write   WriteRecords with 10 records
 *   query   the per-minute maximum for one host over an hour, with different literals each time
 *
 * The figures are CPU time as reported by Linux, all from one server process. Each is the median of
 * many short rounds, and the order of principals rotates so that background noise affects all
 * equally. Writes and queries run in separate rounds, and no principal runs twice in a row, because
 * a request is a few percent faster after a similar one.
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
import { numberFlag } from './lib/flags.ts';
import { writeResults } from './lib/json-file.ts';
import { sendAll } from './lib/load.ts';
import { describeMachine, mainThreadMs, median } from './lib/machine.ts';
import { BenchServer } from './lib/server.ts';
import { type PreparedRequest, sign } from './lib/signed-requests.ts';
import { cpuRows, type DataScope } from './lib/tsbs/cpu-data.ts';
import { batches, recordOf } from './lib/tsbs/formats.ts';
import { queryTypes } from './lib/tsbs/queries.ts';
import { sqlOf } from './lib/tsbs/sql.ts';
import { DIALECT } from './lib/tsbs/tessera.ts';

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

interface Variant {
  readonly kind: 'write' | 'query';
  readonly signer: string;
  readonly requests: readonly PreparedRequest[];
  /** Main-thread microseconds per request, one value per round. */
  readonly roundsUs: number[];
}

const machine = describeMachine();
console.log(`machine   ${machine}`);
const directory = mkdtempSync(join(tmpdir(), 'tessera-bench-'));
const server = await BenchServer.start(join(directory, 'data'));
try {
  await benchmark();
} finally {
  await server.stop('SIGTERM');
  rmSync(directory, { recursive: true, force: true });
}

async function benchmark(): Promise<void> {
  const Tags = [{ Key: 'team', Value: 'red' }];
  await server.call('CreateDatabase', { DatabaseName: 'bench' });
  await server.call('CreateTable', { DatabaseName: 'bench', TableName: 'cpu', Tags });
  const variants = [...variantsOf('owner', server.target)];
  for (const [name, Statement] of Object.entries(STATEMENTS)) {
    const key = await newUser(name.replace(' ', '-'), Statement);
    variants.push(...variantsOf(name, { ...server.target, ...key }));
  }
  await measure(variants.filter(({ kind }) => kind === 'write'));
  await measure(variants.filter(({ kind }) => kind === 'query'));
  const results: Record<string, number> = {};
  for (const { kind, signer, roundsUs } of variants) {
    const us = Math.round(10 * median(roundsUs)) / 10;
    const more = 100 * (us / (results[`${kind}, owner`] ?? us) - 1);
    results[`${kind}, ${signer}`] = us;
    console.log(`${`${kind}, ${signer}`.padEnd(18)} ${us.toFixed(1)} µs  ${more.toFixed(1)} %`);
  }
  writeResults({ policies: { machine, main_thread_us: results } });
}

/** The first round writes the rows or warms up the JIT compiler, and is not counted. */
async function measure(variants: readonly Variant[]): Promise<void> {
  for (let round = 0; round <= ROUNDS; round++) {
    const first = round % variants.length;
    for (const variant of [...variants.slice(first), ...variants.slice(0, first)]) {
      const beforeMs = mainThreadMs(server.pid);
      await sendAll(server.port, variant.requests, CONNECTIONS);
      const us = (1000 * (mainThreadMs(server.pid) - beforeMs)) / variant.requests.length;
      if (round > 0) variant.roundsUs.push(us);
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

function variantsOf(signer: string, target: BenchServer['target']): readonly Variant[] {
  const format = { count: RECORDS_PER_REQUEST, write: recordOf, separator: ',' };
  const bodies = [...batches(cpuRows(SCOPE), format)].slice(0, REQUESTS);
  const writes = bodies.map((records) =>
    sign(
      target,
      'WriteRecords',
      `{"DatabaseName":"bench","TableName":"cpu","Records":[${records}]}`,
    ),
  );
  const [kind] = queryTypes(SCOPE, REQUESTS);
  const queryRequests = (kind?.queries ?? []).map((query) =>
    sign(target, 'Query', { QueryString: sqlOf(query, DIALECT) }),
  );
  return [
    { kind: 'write', signer, requests: writes, roundsUs: [] },
    { kind: 'query', signer, requests: queryRequests, roundsUs: [] },
  ];
}
