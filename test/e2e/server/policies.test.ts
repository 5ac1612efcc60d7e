/**
 * Tests authorization through the AWS SDKs against one server. Every operation is tried with a
 * minimal policy, without one, and as a user of another account. Users are created through the IAM
 * API.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as iam from '@aws-sdk/client-iam';
import {
  CreateAccessKeyCommand,
  CreateUserCommand,
  IAMClient,
  PutUserPolicyCommand,
  UpdateAccessKeyCommand,
} from '@aws-sdk/client-iam';
import * as s3 from '@aws-sdk/client-s3';
import * as query from '@aws-sdk/client-timestream-query';
import * as write from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { postOtlp } from '../../support/clients/otlp.ts';
import { makeDataDir, startTessera, type Tessera } from '../../support/servers/tessera.ts';

const ACCOUNT = '000000000000';
const OTHER_ACCOUNT = '111111111111';
const OWNER = { accessKeyId: 'OWNER', secretAccessKey: 'secret of the owner' };
const OTHER = { accessKeyId: 'OTHER', secretAccessKey: 'secret of another' };
const ARN = `arn:aws:timestream:us-east-1:${ACCOUNT}`;
const NO_TABLE = { DatabaseName: 'plant', TableName: 'missing' };

type Keys = typeof OWNER;

let server: Tessera;
let clients: (keys: Keys) => Clients;
let owner: Clients;
let user: Clients;
let stranger: Clients;
let hourly: string;

interface Clients {
  readonly iam: IAMClient;
  readonly s3: s3.S3Client;
  readonly query: query.TimestreamQueryClient;
  readonly write: write.TimestreamWriteClient;
}

beforeAll(async () => {
  const dataDir = await makeDataDir();
  const keys = [OWNER, { ...OTHER, accountId: OTHER_ACCOUNT }];
  await writeFile(join(dataDir, 'credentials.json'), JSON.stringify({ keys }));
  server = await startTessera({ dataDir, key: OWNER });
  clients = (credentials) => {
    const settings = { endpoint: server.url, region: 'us-east-1', credentials, maxAttempts: 1 };
    return {
      iam: new IAMClient(settings),
      s3: new s3.S3Client({ ...settings, forcePathStyle: true }),
      query: new query.TimestreamQueryClient(settings),
      write: new write.TimestreamWriteClient(settings),
    };
  };
  owner = clients(OWNER);
  user = clients(await newUser(owner.iam, 'ann'));
  stranger = clients(await newUser(clients(OTHER).iam, 'ann'));
  await allow(clients(OTHER).iam, [['*', '*']]);
  await prepare();
});

afterAll(async () => await server?.dispose());

/** A table with a row, a scheduled query, and a bucket with a file. */
async function prepare(): Promise<void> {
  await owner.write.send(new write.CreateDatabaseCommand({ DatabaseName: 'plant' }));
  for (const TableName of ['motors', 'hourly']) {
    await owner.write.send(new write.CreateTableCommand({ DatabaseName: 'plant', TableName }));
  }
  await owner.write.send(writing('motors'));
  hourly = String((await owner.query.send(scheduling('by-the-owner'))).Arn);
  await owner.s3.send(new s3.CreateBucketCommand({ Bucket: 'files' }));
  await owner.s3.send(new s3.PutObjectCommand({ Bucket: 'files', Key: 'a/b', Body: 'text' }));
}

async function newUser(iam: IAMClient, UserName: string): Promise<Keys> {
  await iam.send(new CreateUserCommand({ UserName }));
  const { AccessKey } = await iam.send(new CreateAccessKeyCommand({ UserName }));
  const { AccessKeyId = '', SecretAccessKey = '' } = AccessKey ?? {};
  return { accessKeyId: AccessKeyId, secretAccessKey: SecretAccessKey };
}

type Need = readonly [action: string, resource: string];

/** Gives ann just these permissions. */
async function allow(iam: IAMClient, needs: readonly Need[], denied: readonly Need[] = []) {
  const statement = (Effect: string) => (need: Need) => ({
    Effect,
    Action: need[0],
    Resource: need[1],
  });
  const Statement = [
    statement('Allow')(['s3:GetBucketLocation', '*']),
    ...needs.map(statement('Allow')),
    ...denied.map(statement('Deny')),
  ];
  const PolicyDocument = JSON.stringify({ Version: '2012-10-17', Statement });
  await iam.send(new PutUserPolicyCommand({ UserName: 'ann', PolicyName: 'test', PolicyDocument }));
}

/** The name of the error, or 'done'. */
async function outcome(call: Promise<unknown>): Promise<string> {
  try {
    await call;
    return 'done';
  } catch (error) {
    return (error as Error).name;
  }
}

function writing(TableName: string) {
  const Records = [
    {
      Dimensions: [{ Name: 'host', Value: 'a' }],
      MeasureName: 'load',
      MeasureValue: '1.5',
      Time: String(Date.now()),
    },
  ];
  return new write.WriteRecordsCommand({ DatabaseName: 'plant', TableName, Records });
}

function asking(QueryString: string) {
  return new query.QueryCommand({ QueryString });
}

const SUMS = 'SELECT host, time, measure_value::double AS load FROM plant.motors';

function scheduling(Name: string) {
  return new query.CreateScheduledQueryCommand({
    Name,
    QueryString: SUMS,
    ScheduleConfiguration: { ScheduleExpression: 'rate(1 hour)' },
    NotificationConfiguration: { SnsConfiguration: { TopicArn: 'none' } },
    ScheduledQueryExecutionRoleArn: 'none',
    ErrorReportConfiguration: {
      S3Configuration: { BucketName: 'files', ObjectKeyPrefix: 'reports' },
    },
    TargetConfiguration: {
      TimestreamConfiguration: {
        DatabaseName: 'plant',
        TableName: 'hourly',
        TimeColumn: 'time',
        DimensionMappings: [{ Name: 'host', DimensionValueType: 'VARCHAR' }],
        MixedMeasureMappings: [{ SourceColumn: 'load', MeasureValueType: 'DOUBLE' }],
      },
    },
  });
}

const LOAD = new write.CreateBatchLoadTaskCommand({
  DataModelConfiguration: {
    DataModel: {
      TimeColumn: 'time',
      DimensionMappings: [{ SourceColumn: 'host' }],
      MixedMeasureMappings: [{ SourceColumn: 'load', MeasureValueType: 'DOUBLE' }],
    },
  },
  DataSourceConfiguration: {
    DataSourceS3Configuration: { BucketName: 'files', ObjectKeyPrefix: 'load/' },
    DataFormat: 'CSV',
  },
  ReportConfiguration: {
    ReportS3Configuration: { BucketName: 'files', ObjectKeyPrefix: 'reports' },
  },
  TargetDatabaseName: 'plant',
  TargetTableName: 'motors',
});

const DATABASE = `${ARN}:database/plant`;
const MOTORS = `${DATABASE}/table/motors`;
const SELECT: Need = ['timestream:Select', MOTORS];
const Tags = [{ Key: 'team', Value: 'red' }];

interface Case {
  readonly send: (by: Clients) => Promise<unknown>;
  readonly needs: readonly Need[];
  /** The outcome when the operation is allowed, if not 'done'. */
  readonly allowed?: string;
  /** What a user of another account gets, who may do everything there. */
  readonly elsewhere: string;
}

const MISSING = 'ResourceNotFoundException';
const INVALID = 'ValidationException';

function onWrite(
  command: unknown,
  needs: readonly (readonly [string, string?])[],
  outcomes: { readonly allowed?: string; readonly elsewhere?: string } = {},
): Case {
  return {
    send: ({ write: client }) => client.send(command as write.ListDatabasesCommand),
    needs: needs.map(([action, resource = '*']): Need => [`timestream:${action}`, resource]),
    elsewhere: 'done',
    ...outcomes,
  };
}

function onQuery(
  command: unknown,
  needs: readonly Need[],
  outcomes: { readonly allowed?: string; readonly elsewhere?: string } = {},
): Case {
  const send = ({ query: client }: Clients) => client.send(command as query.QueryCommand);
  return { send, needs, elsewhere: 'done', ...outcomes };
}

const cases: Readonly<Record<string, () => Case>> = {
  DescribeEndpoints: () => onWrite(new write.DescribeEndpointsCommand({}), [['DescribeEndpoints']]),
  CreateDatabase: () =>
    onWrite(new write.CreateDatabaseCommand({ DatabaseName: 'fresh' }), [
      ['CreateDatabase', `${ARN}:database/fresh`],
    ]),
  DescribeDatabase: () =>
    onWrite(
      new write.DescribeDatabaseCommand({ DatabaseName: 'plant' }),
      [['DescribeDatabase', DATABASE]],
      { elsewhere: MISSING },
    ),
  UpdateDatabase: () =>
    onWrite(
      new write.UpdateDatabaseCommand({ DatabaseName: 'plant', KmsKeyId: 'alias/a' }),
      [['UpdateDatabase', DATABASE]],
      { elsewhere: MISSING },
    ),
  DeleteDatabase: () =>
    onWrite(
      new write.DeleteDatabaseCommand({ DatabaseName: 'plant' }),
      [['DeleteDatabase', DATABASE]],
      { allowed: INVALID, elsewhere: MISSING },
    ),
  ListDatabases: () => onWrite(new write.ListDatabasesCommand({}), [['ListDatabases']]),
  CreateTable: () =>
    onWrite(
      new write.CreateTableCommand({ DatabaseName: 'plant', TableName: 'fresh' }),
      [['CreateTable', `${DATABASE}/table/fresh`]],
      { elsewhere: MISSING },
    ),
  DescribeTable: () =>
    onWrite(
      new write.DescribeTableCommand({ DatabaseName: 'plant', TableName: 'motors' }),
      [['DescribeTable', MOTORS]],
      { elsewhere: MISSING },
    ),
  UpdateTable: () =>
    onWrite(
      new write.UpdateTableCommand({ DatabaseName: 'plant', TableName: 'motors' }),
      [['UpdateTable', MOTORS]],
      { elsewhere: MISSING },
    ),
  DeleteTable: () =>
    onWrite(
      new write.DeleteTableCommand(NO_TABLE),
      [['DeleteTable', `${DATABASE}/table/missing`]],
      { allowed: MISSING, elsewhere: MISSING },
    ),
  ListTables: () =>
    onWrite(new write.ListTablesCommand({ DatabaseName: 'plant' }), [['ListTables', DATABASE]], {
      elsewhere: MISSING,
    }),
  TagResource: () =>
    onWrite(
      new write.TagResourceCommand({ ResourceARN: MOTORS, Tags }),
      [['TagResource', MOTORS]],
      { elsewhere: MISSING },
    ),
  UntagResource: () =>
    onWrite(
      new write.UntagResourceCommand({ ResourceARN: MOTORS, TagKeys: ['team'] }),
      [['UntagResource', MOTORS]],
      { elsewhere: MISSING },
    ),
  ListTagsForResource: () =>
    onWrite(
      new write.ListTagsForResourceCommand({ ResourceARN: MOTORS }),
      [['ListTagsForResource', MOTORS]],
      { elsewhere: MISSING },
    ),
  WriteRecords: () =>
    onWrite(writing('motors'), [['WriteRecords', MOTORS]], { elsewhere: MISSING }),
  CreateBatchLoadTask: () => {
    const { needs, ...rest } = onWrite(
      LOAD,
      [
        ['CreateBatchLoadTask', MOTORS],
        ['WriteRecords', MOTORS],
      ],
      { elsewhere: MISSING },
    );
    const files: readonly Need[] = [
      ['s3:ListBucket', 'arn:aws:s3:::files'],
      ['s3:PutObject', 'arn:aws:s3:::files/reports*'],
    ];
    return { ...rest, needs: [...needs, ...files] };
  },
  DescribeBatchLoadTask: () =>
    onWrite(
      new write.DescribeBatchLoadTaskCommand({ TaskId: 'A'.repeat(32) }),
      [['DescribeBatchLoadTask']],
      { allowed: MISSING, elsewhere: MISSING },
    ),
  ListBatchLoadTasks: () =>
    onWrite(new write.ListBatchLoadTasksCommand({}), [['ListBatchLoadTasks']]),
  ResumeBatchLoadTask: () =>
    onWrite(
      new write.ResumeBatchLoadTaskCommand({ TaskId: 'A'.repeat(32) }),
      [['ResumeBatchLoadTask']],
      { allowed: MISSING, elsewhere: MISSING },
    ),
  Query: () => onQuery(asking(SUMS), [SELECT], { elsewhere: INVALID }),
  'Query without a table': () => onQuery(asking('SELECT 1'), [['timestream:SelectValues', '*']]),
  'Query by a sub-query': () =>
    onQuery(asking(`SELECT 1 WHERE EXISTS (${SUMS})`), [SELECT], { elsewhere: INVALID }),
  'Query of a plan': () => onQuery(asking(`EXPLAIN ${SUMS}`), [SELECT], { elsewhere: INVALID }),
  'SHOW DATABASES': () => onQuery(asking('SHOW DATABASES'), [['timestream:ListDatabases', '*']]),
  'SHOW TABLES': () =>
    onQuery(asking('SHOW TABLES FROM plant'), [['timestream:ListTables', DATABASE]], {
      elsewhere: INVALID,
    }),
  'SHOW MEASURES': () =>
    onQuery(asking('SHOW MEASURES FROM plant.motors'), [['timestream:ListMeasures', MOTORS]], {
      elsewhere: INVALID,
    }),
  DESCRIBE: () =>
    onQuery(asking('DESCRIBE plant.motors'), [['timestream:DescribeTable', MOTORS]], {
      elsewhere: INVALID,
    }),
  'SHOW TILES': () =>
    onQuery(asking('SHOW TILES FROM plant.motors'), [['timestream:DescribeTable', MOTORS]], {
      elsewhere: INVALID,
    }),
  'SHOW OBJECTS': () =>
    onQuery(asking('SHOW OBJECTS FROM plant.motors'), [SELECT], { elsewhere: INVALID }),
  'SHOW QUERIES': () => onQuery(asking('SHOW QUERIES'), [['timestream:SelectValues', '*']]),
  UNLOAD: () =>
    onQuery(
      asking(`UNLOAD (${SUMS}) TO 's3://files/out'`),
      [SELECT, ['timestream:Unload', MOTORS], ['s3:PutObject', 'arn:aws:s3:::files/out/*']],
      { elsewhere: INVALID },
    ),
  DELETE: () =>
    onQuery(
      asking('DELETE FROM plant.motors WHERE false'),
      [SELECT, ['timestream:DeleteRecords', MOTORS]],
      { elsewhere: INVALID },
    ),
  'DELETE by a sub-query': () =>
    onQuery(
      asking('DELETE FROM plant.motors WHERE time IN (SELECT time FROM plant.hourly WHERE false)'),
      [
        SELECT,
        ['timestream:DeleteRecords', MOTORS],
        ['timestream:Select', `${DATABASE}/table/hourly`],
      ],
      { elsewhere: INVALID },
    ),
  ...Object.fromEntries(
    Object.entries({
      WriteRecords: 'NOT MATCHED THEN INSERT (time) VALUES (s.time)',
      UpdateRecords: 'MATCHED THEN UPDATE SET measure_value::double = 1',
      DeleteRecords: 'MATCHED THEN DELETE',
    }).map(([action, clause]) => [
      `MERGE with ${action}`,
      () =>
        onQuery(
          asking(`MERGE INTO plant.motors t USING (SELECT time FROM plant.hourly WHERE false) s
            ON t.time = s.time AND t.host = 'a' WHEN ${clause}`),
          [
            SELECT,
            [`timestream:${action}`, MOTORS],
            ['timestream:Select', `${DATABASE}/table/hourly`],
          ],
          { elsewhere: INVALID },
        ),
    ]),
  ),
  UPDATE: () =>
    onQuery(
      asking('UPDATE plant.motors SET measure_value::double = 1 WHERE false'),
      [SELECT, ['timestream:UpdateRecords', MOTORS]],
      { elsewhere: INVALID },
    ),
  'COMMENT ON': () =>
    onQuery(
      asking("COMMENT ON TABLE plant.motors IS 'Hall 3'"),
      [['timestream:UpdateTable', MOTORS]],
      { elsewhere: INVALID },
    ),
  'DROP COLUMN': () =>
    onQuery(
      asking('ALTER TABLE plant.motors DROP COLUMN nothing'),
      [['timestream:DeleteRecords', MOTORS]],
      { allowed: INVALID, elsewhere: INVALID },
    ),
  'ALTER TABLE': () =>
    onQuery(
      asking('ALTER TABLE plant.motors RENAME TO motors'),
      [
        ['timestream:UpdateTable', MOTORS],
        ['timestream:CreateTable', MOTORS],
      ],
      { elsewhere: INVALID },
    ),
  PrepareQuery: () =>
    onQuery(
      new query.PrepareQueryCommand({ QueryString: SUMS, ValidateOnly: true }),
      [SELECT, ['timestream:PrepareQuery', MOTORS]],
      { elsewhere: INVALID },
    ),
  CancelQuery: () =>
    onQuery(new query.CancelQueryCommand({ QueryId: 'ABC' }), [['timestream:CancelQuery', '*']], {
      allowed: INVALID,
      elsewhere: INVALID,
    }),
  CreateScheduledQuery: () =>
    onQuery(
      scheduling('by-ann'),
      [
        ['timestream:CreateScheduledQuery', '*'],
        SELECT,
        ['timestream:WriteRecords', `${DATABASE}/table/hourly`],
        ['s3:PutObject', 'arn:aws:s3:::files/reports*'],
      ],
      { elsewhere: INVALID },
    ),
  DescribeScheduledQuery: () =>
    onQuery(
      new query.DescribeScheduledQueryCommand({ ScheduledQueryArn: hourly }),
      [['timestream:DescribeScheduledQuery', hourly]],
      { elsewhere: MISSING },
    ),
  UpdateScheduledQuery: () =>
    onQuery(
      new query.UpdateScheduledQueryCommand({ ScheduledQueryArn: hourly, State: 'DISABLED' }),
      [['timestream:UpdateScheduledQuery', `${ARN}:scheduled-query/by-the-owner-*`]],
      { elsewhere: MISSING },
    ),
  ExecuteScheduledQuery: () =>
    onQuery(
      new query.ExecuteScheduledQueryCommand({
        ScheduledQueryArn: hourly,
        InvocationTime: new Date(0),
      }),
      [['timestream:ExecuteScheduledQuery', hourly]],
      { elsewhere: MISSING },
    ),
  DeleteScheduledQuery: () =>
    onQuery(
      new query.DeleteScheduledQueryCommand({ ScheduledQueryArn: `${ARN}:scheduled-query/none` }),
      [['timestream:DeleteScheduledQuery', `${ARN}:scheduled-query/none`]],
      { allowed: MISSING, elsewhere: MISSING },
    ),
  ListScheduledQueries: () =>
    onQuery(new query.ListScheduledQueriesCommand({}), [['timestream:ListScheduledQueries', '*']]),
  DescribeAccountSettings: () =>
    onQuery(new query.DescribeAccountSettingsCommand({}), [
      ['timestream:DescribeAccountSettings', '*'],
    ]),
  UpdateAccountSettings: () =>
    onQuery(new query.UpdateAccountSettingsCommand({ MaxQueryTCU: 100 }), [
      ['timestream:UpdateAccountSettings', '*'],
    ]),
};

describe('a user', () => {
  test.each(Object.entries(cases))(
    'needs exactly the listed permissions for %s',
    async (_, make) => {
      const { send, needs, allowed = 'done', elsewhere } = make();
      for (const missing of needs) {
        await allow(
          owner.iam,
          needs.filter((need) => need !== missing),
        );
        expect(await outcome(send(user))).toBe('AccessDeniedException');
      }
      await allow(owner.iam, [['*', '*']], needs.slice(0, 1));
      expect(await outcome(send(user))).toBe('AccessDeniedException');
      expect(await outcome(send(stranger))).toBe(elsewhere);
      await allow(owner.iam, needs);
      expect(await outcome(send(user))).toBe(allowed);
    },
  );
});

describe('resource names', () => {
  /** What happens to a query of the table with a policy for this resource. */
  async function reading(resource: string, table: string): Promise<string> {
    await allow(owner.iam, [['timestream:Select', resource]]);
    return await outcome(user.query.send(asking(`SELECT count(*) FROM ${table}`)));
  }

  test('wildcards match the rest of a name, and stay within the ARN', async () => {
    expect(await reading(`${DATABASE}/table/mot*`, 'plant.motors')).toBe('done');
    expect(await reading(`${DATABASE}/table/motor?`, 'plant.motors')).toBe('done');
    expect(await reading(`${DATABASE}/table/motor?s`, 'plant.motors')).toBe(
      'AccessDeniedException',
    );
    expect(await reading('arn:aws:timestream:*:1*:database/*', 'plant.motors')).toBe(
      'AccessDeniedException',
    );
  });

  test('names are case-sensitive, and actions are not', async () => {
    expect(await reading(`${DATABASE}/table/MOTORS`, 'plant.motors')).toBe('AccessDeniedException');
    await allow(owner.iam, [['TIMESTREAM:select', MOTORS]]);
    expect(await outcome(user.query.send(asking(SUMS)))).toBe('done');
  });

  test('names are matched literally, even with encoding, look-alike letters or dots', async () => {
    for (const table of ['plant."motors%2Fx"', 'plant."mоtors"', 'plant."../plant/table/secret"']) {
      expect(await reading(MOTORS, table)).toBe('AccessDeniedException');
    }
    // There is no such table, and the policy is only for names that begin like this.
    expect(await reading(`${DATABASE}/table/motors*`, 'plant."motors/../secret"')).toBe(INVALID);
  });

  test('signing for another region does not bypass a denial', async () => {
    await allow(owner.iam, [['*', '*']], [['timestream:*', MOTORS]]);
    const { credentials } = user.query.config;
    const settings = { endpoint: server.url, credentials, region: 'cn-north-1' };
    const elsewhere = new query.TimestreamQueryClient(settings);
    expect(await outcome(elsewhere.send(asking(SUMS)))).toBe('AccessDeniedException');
    elsewhere.destroy();
  });

  test('a denial is the same whether or not the table exists', async () => {
    await allow(owner.iam, [['timestream:Select', `${ARN}:database/own/*`]]);
    const told = async (name: string): Promise<string> => {
      const refused = user.query.send(asking(`SELECT * FROM ${name}`));
      const message = await refused.catch((error: Error) => error.message);
      return String(message).replaceAll(name.replace('.', '/table/'), 'it');
    };
    expect(await told('plant.motors')).toBe(await told('plant.missing'));
    expect(await told('plant.motors')).toBe(await told('nothing.missing'));
  });

  test('file keys are compared as they are stored', async () => {
    await allow(owner.iam, [['s3:GetObject', 'arn:aws:s3:::files/a/*']]);
    const get = (Key: string) =>
      outcome(user.s3.send(new s3.GetObjectCommand({ Bucket: 'files', Key })));
    expect(await get('a/b')).toBe('done');
    expect(await get('b')).toBe('AccessDenied');
    expect(await get('a%2Fb')).toBe('AccessDenied');
    // A key like this is a file of its own, and leads nowhere else.
    expect(await get('a/../b')).toBe('NoSuchKey');
    const copy = { Bucket: 'files', Key: 'a/c', CopySource: 'files/b' };
    await allow(owner.iam, [['s3:PutObject', 'arn:aws:s3:::files/a/*']]);
    expect(await outcome(user.s3.send(new s3.CopyObjectCommand(copy)))).toBe('AccessDenied');
  });
});

test('a change applies to the next request, including query pages and disabled keys', async () => {
  await allow(owner.iam, [SELECT]);
  for (let row = 0; row < 3; row++) await owner.write.send(writing('motors'));
  const first = { QueryString: SUMS, MaxRows: 1 };
  const { NextToken } = await user.query.send(new query.QueryCommand(first));
  expect(NextToken).toBeDefined();
  await allow(owner.iam, [['timestream:Select', `${DATABASE}/table/hourly`]]);
  const next = new query.QueryCommand({ ...first, NextToken });
  expect(await outcome(user.query.send(next))).toBe('AccessDeniedException');
  await allow(owner.iam, [SELECT]);
  expect(await outcome(user.query.send(next))).toBe('done');
  const { accessKeyId: AccessKeyId } = await user.query.config.credentials();
  const switching = { UserName: 'ann', AccessKeyId };
  await owner.iam.send(new UpdateAccessKeyCommand({ ...switching, Status: 'Inactive' }));
  expect(await outcome(user.query.send(asking(SUMS)))).toBe('UnrecognizedClientException');
  await owner.iam.send(new UpdateAccessKeyCommand({ ...switching, Status: 'Active' }));
  expect(await outcome(user.query.send(asking(SUMS)))).toBe('done');
});

test('other protocols enforce the same policies', async () => {
  const { accessKeyId, secretAccessKey } = await user.query.config.credentials();
  const post = async (place: string, body: string): Promise<number> => {
    const headers = { authorization: `Token ${accessKeyId}:${secretAccessKey}` };
    const url = `${server.url}/api/v2/write?bucket=${place}`;
    return (await fetch(url, { method: 'POST', headers, body })).status;
  };
  await allow(owner.iam, [['timestream:WriteRecords', `${DATABASE}/table/lines`]]);
  await owner.write.send(
    new write.CreateTableCommand({ DatabaseName: 'plant', TableName: 'lines' }),
  );
  expect(await post('plant/lines', 'lines,host=a load=1')).toBe(204);
  expect(await post('plant/motors', 'motors,host=a load=1')).toBe(403);
  const refusal = /"trail":"refusal","operation":"WriteRecords".*database\/plant\/table\/motors"/;
  await expect.poll(() => server.log()).toMatch(refusal);
  expect(await post('plant', 'lines,host=a load=1\nmotors,host=a load=1')).toBe(400);
  const sender = { url: server.url, accessKeyId, secretAccessKey };
  expect((await postOtlp(sender, {}, { 'x-tessera-db': 'plant/lines' })).status).toBe(200);
  expect((await postOtlp(sender, {}, { 'x-tessera-db': 'plant/motors' })).status).toBe(403);
});

test('a managed policy works as a permissions boundary or attached, as Terraform uses it', async () => {
  const { iam: client } = owner;
  const document = (Action: string) =>
    JSON.stringify({
      Version: '2012-10-17',
      Statement: [{ Effect: 'Allow', Action, Resource: '*' }],
    });
  const PolicyDocument = document('timestream:Describe*');
  const made = await client.send(
    new iam.CreatePolicyCommand({ PolicyName: 'describers', PolicyDocument, Tags }),
  );
  const { Arn: PolicyArn = '', Tags: told } = made.Policy ?? {};
  expect([PolicyArn, told]).toEqual([`arn:aws:iam::${ACCOUNT}:policy/describers`, Tags]);
  const UserName = 'bounded';
  const create = new CreateUserCommand({ UserName, PermissionsBoundary: PolicyArn });
  const { User } = await client.send(create);
  expect(User?.PermissionsBoundary?.PermissionsBoundaryArn).toBe(PolicyArn);
  await client.send(new iam.AttachUserPolicyCommand({ UserName, PolicyArn }));
  const attached = await client.send(new iam.ListAttachedUserPoliciesCommand({ UserName }));
  expect(attached.AttachedPolicies).toEqual([{ PolicyName: 'describers', PolicyArn }]);
  const version = { PolicyArn, VersionId: 'v1' };
  const { PolicyVersion } = await client.send(new iam.GetPolicyVersionCommand(version));
  expect(decodeURIComponent(PolicyVersion?.Document ?? '')).toBe(PolicyDocument);
  const gone = new iam.DeletePolicyCommand({ PolicyArn });
  expect(await outcome(client.send(gone))).toBe('DeleteConflictException');

  // Terraform asks for all of this before it deletes a user.
  const lists = [
    new iam.ListGroupsForUserCommand({ UserName }),
    new iam.ListMFADevicesCommand({ UserName }),
    new iam.ListSSHPublicKeysCommand({ UserName }),
    new iam.ListSigningCertificatesCommand({ UserName }),
    new iam.ListServiceSpecificCredentialsCommand({ UserName }),
    new iam.ListVirtualMFADevicesCommand({ AssignmentStatus: 'Assigned' }),
  ];
  for (const list of lists) {
    const { $metadata: _, ...members } = (await client.send(list as never)) as object & {
      readonly $metadata: object;
    };
    expect(Object.values(members).toSorted()).toEqual([[], false]);
  }
  const profile = new iam.GetLoginProfileCommand({ UserName });
  expect(await outcome(client.send(profile))).toBe('NoSuchEntityException');
  await client.send(new iam.DetachUserPolicyCommand({ UserName, PolicyArn }));
  await client.send(new iam.DeleteUserCommand({ UserName }));
  await client.send(gone);
});

test('users can manage users only if a policy allows it', async () => {
  const key = new CreateAccessKeyCommand({ UserName: 'ann' });
  await allow(owner.iam, [['iam:*', `arn:aws:iam::${ACCOUNT}:user/bob`]]);
  expect(await outcome(user.iam.send(key))).toBe('AccessDenied');
  await allow(owner.iam, [['iam:CreateAccessKey', `arn:aws:iam::*:user/\${aws:username}`]]);
  expect(await outcome(user.iam.send(key))).toBe('done');
});
