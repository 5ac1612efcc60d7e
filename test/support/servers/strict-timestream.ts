/**
 * A stand-in for Amazon Timestream: a proxy in front of a server that knows only what AWS
 * documents. It refuses Tessera's operations, members and SQL, removes its additions from
 * responses, returns small and empty pages, and throttles. It also has one IAM group and one role,
 * which Tessera lacks.
 */
import { once } from 'node:events';
import { createServer, type IncomingMessage, request, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

export interface StrictTimestream {
  readonly url: string;
  /** What it has refused as unknown. */
  readonly refused: string[];
  readonly statements: string[];
  /** Called before each request is passed on. */
  onRequest: () => void | Promise<void>;
  /**
   * For each pattern, the next statement that matches runs, and then fails as if it had timed out.
   */
  readonly timeouts: Set<RegExp>;
  close(): void;
}

const PAGED = ['MaxResults', 'NextToken'];
const MEMBERS: Readonly<Record<string, readonly string[]>> = {
  DescribeAccountSettings: [],
  DescribeDatabase: ['DatabaseName'],
  DescribeScheduledQuery: ['ScheduledQueryArn'],
  DescribeTable: ['DatabaseName', 'TableName'],
  ListDatabases: PAGED,
  ListScheduledQueries: PAGED,
  ListTables: ['DatabaseName', ...PAGED],
  ListTagsForResource: ['ResourceARN', ...PAGED],
  Query: ['QueryString', 'ClientToken', 'NextToken', 'MaxRows'],
};
/** The keywords and functions of Timestream's reference that a statement may use. */
const WORDS = new Set(
  `select from where group order by as and or is not null between case when then else end limit
   describe show measures unload to with format compression max_file_size partitioned_by array
   cast bigint varbinary timestamp count sum bin abs truncate is_nan is_infinite if coalesce
   bitwise_xor to_nanoseconds xxhash64 from_big_endian_64 time period hash part`.split(/\s+/),
);
const PAGE_ROWS = 700;
const THROTTLED_EVERY = 11;
const UNLOAD_GAP_MS = 1000;
const JSON_TYPE = { 'content-type': 'application/x-amz-json-1.0' };

/** The server must not verify signatures, because requests are changed. `group` has `policy`. */
export async function startStrictTimestream(options: {
  readonly behind: string;
  readonly accessKeyId: string;
  readonly group: { readonly member: string; readonly policy: object };
}): Promise<StrictTimestream> {
  let [requests, unloadedMs] = [0, 0];
  const fail = (response: ServerResponse, type: string, message: string) =>
    void response.writeHead(400, JSON_TYPE).end(JSON.stringify({ __type: type, message }));
  const pass = async ({ method, url, headers }: IncomingMessage, body: Buffer) => {
    const own = { ...headers, 'content-length': `${body.length}` };
    const [answer] = await once(
      request(options.behind + url, { method, headers: own }).end(body),
      'response',
    );
    return answer as IncomingMessage;
  };

  async function serveApi(incoming: IncomingMessage, body: Buffer, response: ServerResponse) {
    const operation = `${incoming.headers['x-amz-target']}`.split('.')[1]!;
    const input = JSON.parse(`${body}`);
    const sql: string = input.QueryString ?? '';
    const words = sql
      .replace(/"[^"]*"|'[^']*'|\b\d[\w.-]*|\bc\d+\b/g, ' ')
      .toLowerCase()
      .match(/\w+/g);
    const unknown = [
      ...(operation in MEMBERS ? [] : [operation]),
      ...Object.keys(input).filter((name) => !MEMBERS[operation]?.includes(name)),
      ...(words ?? []).filter((word) => !WORDS.has(word)),
      ...(sql.match(/"ts[:_]\w+"/g) ?? []),
    ];
    standIn.refused.push(...unknown);
    if (unknown.length > 0) return fail(response, 'ValidationException', `unknown: ${unknown}`);
    const isUnload = sql.startsWith('UNLOAD') && input.NextToken === undefined;
    const isEarly = isUnload && Date.now() - unloadedMs < UNLOAD_GAP_MS;
    if (++requests % THROTTLED_EVERY === 0 || isEarly)
      return fail(response, 'ThrottlingException', 'Rate exceeded');
    if (isUnload) unloadedMs = Date.now();
    // The first page of a query has no rows.
    if (operation === 'Query' && input.NextToken === undefined) {
      standIn.statements.push(sql);
      const empty = { QueryId: 'Q', Rows: [], ColumnInfo: [], NextToken: 'first' };
      if (!isUnload) return void response.writeHead(200, JSON_TYPE).end(JSON.stringify(empty));
    }
    const small =
      operation === 'Query'
        ? { MaxRows: PAGE_ROWS }
        : /^List(?!Tags)/.test(operation) && { MaxResults: 1 };
    const NextToken = input.NextToken === 'first' ? undefined : input.NextToken;
    const answer = await pass(
      incoming,
      Buffer.from(JSON.stringify({ ...input, ...small, NextToken })),
    );
    const output = JSON.parse(`${await buffer(answer)}`);
    if ([...standIn.timeouts].some((each) => each.test(sql) && standIn.timeouts.delete(each)))
      return fail(response, 'QueryExecutionException', 'Query timed out.');
    const documented =
      operation === 'DescribeTable' && output.Table ? { Table: output.Table } : output;
    response.writeHead(answer.statusCode!, JSON_TYPE).end(JSON.stringify(documented));
  }

  async function serve(incoming: IncomingMessage, response: ServerResponse) {
    const body = await buffer(incoming);
    await standIn.onRequest();
    if (!incoming.headers.authorization?.includes(`Credential=${options.accessKeyId}/`))
      return fail(response, 'UnrecognizedClientException', 'The security token is invalid.');
    if (incoming.headers['x-amz-target']) return await serveApi(incoming, body, response);
    if (incoming.url!.startsWith('/v1/')) standIn.refused.push(incoming.url!);
    const xml = groupsAndRoles(new URLSearchParams(`${body}`), options.group);
    if (xml !== undefined) return void response.writeHead(200).end(xml);
    const answer = await pass(incoming, body);
    answer.pipe(response.writeHead(answer.statusCode!, answer.headers));
  }

  const server = createServer((incoming, response) => {
    // A client may be killed at any moment.
    serve(incoming, response).catch(() => response.destroy());
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const standIn: StrictTimestream = {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    refused: [],
    statements: [],
    onRequest() {},
    timeouts: new Set(),
    close: () => void server.close().closeAllConnections(),
  };
  return standIn;
}

/** Answers the IAM operations on the group `analysts` and the role `ingest-lambda`. */
function groupsAndRoles(
  form: URLSearchParams,
  group: { readonly member: string; readonly policy: object },
) {
  const action = form.get('Action') ?? '';
  const document = `<PolicyDocument>${encodeURIComponent(JSON.stringify(group.policy))}</PolicyDocument>`;
  const groups =
    form.get('UserName') === group.member ? '<member><GroupName>analysts</GroupName></member>' : '';
  const result = {
    ListGroupsForUser: `<Groups>${groups}</Groups>`,
    ListRoles: '<Roles><member><RoleName>ingest-lambda</RoleName></member></Roles>',
    ListGroupPolicies: '<PolicyNames><member>reading</member></PolicyNames>',
    ListRolePolicies: '<PolicyNames><member>reading</member></PolicyNames>',
    ListAttachedGroupPolicies: '<AttachedPolicies/>',
    ListAttachedRolePolicies: '<AttachedPolicies/>',
    GetGroupPolicy: document,
    GetRolePolicy: document,
  }[action];
  return (
    result && `<${action}Response><${action}Result>${result}</${action}Result></${action}Response>`
  );
}
