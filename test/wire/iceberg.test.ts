import {
  CreateAccessKeyCommand,
  CreateUserCommand,
  IAMClient,
  PutUserPolicyCommand,
} from '@aws-sdk/client-iam';
import { GetObjectCommand, ListObjectsV2Command, PutObjectCommand } from '@aws-sdk/client-s3';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { beforeAll, expect, test } from 'vitest';
import { awsSigner } from '../support/clients/aws-signer.ts';
import {
  callCatalog,
  filesClient,
  type LoadedTable,
  objectAt,
  readFile,
} from '../support/clients/iceberg-client.ts';
import { point } from '../support/servers/clocked-server.ts';
import { sharedTessera } from '../support/servers/shared-tessera.ts';
import { rowsOf } from '../support/sql/rows.ts';

const server = sharedTessera();
const { accessKeyId, secretAccessKey } = server;
const TOKEN = `Bearer ${accessKeyId}:${secretAccessKey}`;

const ask = (path: string, init?: RequestInit) => callCatalog(server, path, init);

const refused = (code: number, type: string) => ({
  status: code,
  body: { error: { code, type, message: expect.any(String) } },
});

beforeAll(async () => {
  await server.write.send(new CreateDatabaseCommand({ DatabaseName: 'plant' }));
  for (const TableName of ['one', 'two', 'three']) {
    await server.write.send(new CreateTableCommand({ DatabaseName: 'plant', TableName }));
    const Records = [point('a', Date.now(), 7)];
    await server.write.send(new WriteRecordsCommand({ DatabaseName: 'plant', TableName, Records }));
  }
});

test('databases and tables are listed, whole or in pages', async () => {
  expect(await ask('config')).toMatchObject({ status: 200, body: { overrides: {} } });
  expect(await ask('namespaces')).toMatchObject({ body: { namespaces: [['plant']] } });
  expect(await ask('namespaces?parent=plant')).toMatchObject({ body: { namespaces: [] } });
  expect(await ask('namespaces/plant')).toMatchObject({ body: { namespace: ['plant'] } });
  const named = (...names: string[]) => names.map((name) => ({ namespace: ['plant'], name }));
  const path = 'namespaces/plant/tables';
  const all = await ask(path);
  expect(all.body).toEqual({ identifiers: named('one', 'three', 'two'), 'next-page-token': null });
  const first = await ask(`${path}?pageToken=&pageSize=2`);
  expect(first.body.identifiers).toEqual(named('one', 'three'));
  const token = encodeURIComponent(first.body['next-page-token']);
  const second = await ask(`${path}?pageToken=${token}&pageSize=2`);
  expect(second.body).toEqual({ identifiers: named('two'), 'next-page-token': null });
});

test('missing, forbidden and unsupported requests get the errors of the specification', async () => {
  expect(await ask('namespaces/none')).toEqual(refused(404, 'NoSuchNamespaceException'));
  expect(await ask('namespaces/none/tables')).toEqual(refused(404, 'NoSuchNamespaceException'));
  expect(await ask('namespaces/plant/tables/none')).toEqual(refused(404, 'NoSuchTableException'));
  expect(await ask('namespaces?parent=none')).toEqual(refused(404, 'NoSuchNamespaceException'));
  for (const path of ['one?snapshots=some', 'one/credentials?planId=1']) {
    expect(await ask(`namespaces/plant/tables/${path}`)).toEqual(
      refused(400, 'BadRequestException'),
    );
  }
  expect(await ask('namespaces/%zz')).toEqual(refused(400, 'BadRequestException'));
  expect(await ask('namespaces?pageSize=-1')).toEqual(refused(400, 'BadRequestException'));
  expect(await ask('namespaces', { method: 'POST', body: '{}' })).toEqual(
    refused(406, 'UnsupportedOperationException'),
  );
  const wrong = { headers: { authorization: `Bearer ${accessKeyId}:wrong` } };
  expect(await ask('config', wrong)).toEqual(refused(401, 'NotAuthorizedException'));
});

test('a user needs the permission to select from a table', async () => {
  const settings = { endpoint: server.url, region: 'us-east-1' };
  const iam = new IAMClient({ ...settings, credentials: { accessKeyId, secretAccessKey } });
  const UserName = 'engine';
  await iam.send(new CreateUserCommand({ UserName }));
  const allows = (Action: string) => {
    const PolicyDocument = JSON.stringify({
      Version: '2012-10-17',
      Statement: [{ Effect: 'Allow', Action, Resource: '*' }],
    });
    return iam.send(new PutUserPolicyCommand({ UserName, PolicyName: 'own', PolicyDocument }));
  };
  const { AccessKey: key } = await iam.send(new CreateAccessKeyCommand({ UserName }));
  const authorization = `Bearer ${key?.AccessKeyId}:${key?.SecretAccessKey}`;
  const load = () => ask('namespaces/plant/tables/one', { headers: { authorization } });
  await allows('timestream:ListTables');
  expect(await load()).toEqual(refused(403, 'ForbiddenException'));
  // The user cannot act as the owner by mentioning the owner's key beside a valid signature.
  const { hostname, port, host } = new URL(server.url);
  const signer = awsSigner({
    accessKeyId: key?.AccessKeyId ?? '',
    secretAccessKey: key?.SecretAccessKey ?? '',
  });
  const { headers } = await signer.sign({
    method: 'GET',
    protocol: 'http:',
    hostname,
    port: Number(port),
    path: '/v1/namespaces/plant/tables/one',
    headers: { host },
  });
  headers['authorization'] += `, x Credential=${accessKeyId}/`;
  const asOwner = await ask('namespaces/plant/tables/one', { headers });
  expect(asOwner).toEqual(refused(403, 'ForbiddenException'));
  await allows('timestream:Select');
  expect(await load()).toMatchObject({ status: 200 });
});

test('an id and a secret are exchanged for a token, and signed requests need none', async () => {
  const form = { client_id: accessKeyId, client_secret: secretAccessKey };
  const body = new URLSearchParams({ grant_type: 'client_credentials', ...form });
  const given = await ask('oauth/tokens', { method: 'POST', body });
  expect(given.body).toMatchObject({ access_token: TOKEN.slice('Bearer '.length) });
  body.set('client_secret', 'wrong');
  expect(await ask('oauth/tokens', { method: 'POST', body })).toMatchObject({ status: 401 });

  const { hostname, port, host } = new URL(server.url);
  const request = { method: 'GET', protocol: 'http:', hostname, port: Number(port) };
  const signer = awsSigner({ accessKeyId, secretAccessKey });
  const path = '/v1/namespaces';
  const { headers } = await signer.sign({ ...request, path, headers: { host } });
  expect(await ask('namespaces', { headers })).toMatchObject({ status: 200 });
  expect(await ask('config', { headers })).toMatchObject({ status: 401 });
});

test('the token endpoint takes Basic authorization and tokens, and has the errors of OAuth', async () => {
  const post = (form: Record<string, string>, basic?: string) => {
    const headers = { authorization: basic === undefined ? '' : `Basic ${btoa(basic)}` };
    return ask('oauth/tokens', { method: 'POST', headers, body: new URLSearchParams(form) });
  };
  const token = `${accessKeyId}:${secretAccessKey}`;
  const issued = { status: 200, body: { access_token: token } };
  const error = (status: number, name: string) => ({ status, body: { error: name } });
  const client = { grant_type: 'client_credentials' };
  expect(await post(client, token)).toMatchObject(issued);
  expect(await post(client, token.replaceAll('.', '%2E'))).toMatchObject(issued);
  expect(await post(client, `${token}%`)).toMatchObject(error(401, 'invalid_client'));
  expect(await post(client)).toMatchObject(error(401, 'invalid_client'));
  const password = { grant_type: 'password' };
  expect(await post(password, token)).toMatchObject(error(400, 'unsupported_grant_type'));
  const exchange = {
    grant_type: 'urn:ietf:params:oauth:grant-type:token-exchange',
    subject_token: token,
    subject_token_type: 'urn:ietf:params:oauth:token-type:access_token',
  };
  expect(await post(exchange)).toMatchObject(issued);
  const fields = ['subject_token', 'subject_token_type', 'actor_token', 'requested_token_type'];
  for (const field of fields) {
    expect(await post({ ...exchange, [field]: 'other' }, token)).toMatchObject({
      status: 400,
      body: { error: 'invalid_request', error_description: expect.stringContaining(field) },
    });
  }
});

test('credentials can be requested without the metadata', async () => {
  const table = (await ask('namespaces/plant/tables/one')).body as LoadedTable;
  const { body } = await ask('namespaces/plant/tables/one/credentials');
  const [{ prefix, config }] = body['storage-credentials'];
  expect(table['metadata-location'].startsWith(`${prefix}/`)).toBe(true);
  const file = await readFile({ config }, table['metadata-location']);
  expect(JSON.parse(file)).toEqual(table.metadata);
});

test('a table comes with credentials for its files, and for nothing else', async () => {
  const load = async (name: string) =>
    (await ask(`namespaces/plant/tables/${name}`)).body as LoadedTable;
  const [one, two] = [await load('one'), await load('two')];
  const names = one.metadata.schemas[0]?.fields.map(({ name }) => name);
  expect(names).toEqual(['host', 'measure_name', 'time', 'measure_value::bigint']);
  expect(one.metadata.snapshots).toMatchObject([{ summary: { 'total-records': '1' } }]);

  const { config } = one;
  expect(config).toMatchObject({ 's3.session-token': expect.stringMatching(/./) });
  const client = filesClient(one);
  const placeOf = ({ metadata }: LoadedTable) => objectAt(metadata.snapshots[0]!['manifest-list']);
  // Trino infers the format of a file from its name.
  expect(placeOf(one).Key).toMatch(/\.avro$/);
  const list = await client.send(new GetObjectCommand(placeOf(one)));
  expect(Buffer.from((await list.Body!.transformToByteArray()).slice(0, 3)).toString()).toBe('Obj');
  const denied = { name: 'AccessDenied' };
  await expect(client.send(new GetObjectCommand(placeOf(two)))).rejects.toMatchObject(denied);
  const put = new PutObjectCommand({ ...placeOf(one), Body: 'x' });
  await expect(client.send(put)).rejects.toMatchObject(denied);
  const { Bucket } = placeOf(one);
  await expect(client.send(new ListObjectsV2Command({ Bucket }))).rejects.toMatchObject(denied);
  const other = new ListObjectsV2Command({ Bucket: 'files' });
  await expect(client.send(other)).rejects.toMatchObject({ name: 'InvalidAccessKeyId' });
  // The key opens neither the catalog nor the API.
  const token = `${config['s3.access-key-id']}:${config['s3.secret-access-key']}`;
  const bearer = { headers: { authorization: `Bearer ${token}` } };
  expect(await ask('config', bearer)).toMatchObject({ status: 401 });
});

test.each([
  ['three', ''],
  ['two', ' PERMANENTLY'],
])('a row deleted from plant.%s%s is absent from later snapshots', async (name, how) => {
  const rows = async () => {
    const { metadata } = (await ask(`namespaces/plant/tables/${name}`)).body as LoadedTable;
    return metadata.snapshots.map(({ summary }) => summary);
  };
  expect(await rows()).toMatchObject([{ 'total-records': '1' }]);
  await rowsOf(server.query, `DELETE FROM plant.${name} WHERE host = 'a'${how}`);
  expect(await rows()).toMatchObject([{ 'total-records': '1' }, { 'total-records': '0' }]);
  const { body } = await ask(`namespaces/plant/tables/${name}?snapshots=refs`);
  expect(body.metadata.snapshots).toMatchObject([{ summary: { 'total-records': '0' } }]);
});
