/**
 * `tessera import prometheus` and `tessera import victoriametrics`: copy the samples of another
 * store, in bulk (sample-stream.ts) or by remote write. A sample that is stored already is only
 * counted (stored-samples.ts), so any step can be repeated.
 */

import { existsSync, readFileSync, rmSync, statSync } from 'node:fs';
import { snappyCompress } from 'hyparquet-writer/src/snappy.js';
import { hash53 } from '../../../base/bytes/hash.ts';
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import { TableKind } from '../../../catalog/api.ts';
import { ProtobufWriter } from '../../../codecs/protobuf/api.ts';
import { replaceFile } from '../../../host/files/replace-file.ts';
import { findServer, printTarget, type ServerAddress, writeClient } from '../../client.ts';
import { CommandError, EXIT, exitWith } from '../../exit.ts';
import { explainFailure } from '../../explain-failure.ts';
import type { HistoryFlags } from '../../flags.ts';
import { agentFor } from '../../secure-agent.ts';
import { usage } from '../import-flags.ts';
import { openSender } from '../open-sender.ts';
import { durationText, numberText, Progress } from '../progress.ts';
import { findTable, tableHistory } from '../target-table.ts';
import { conclude, printLines } from '../verdict.ts';
import { addressOf, type Peer, post, refusal } from './http-call.ts';
import { streamSamples } from './sample-stream.ts';
import { PROTOBUF, remoteRead, type SeriesPart, victoriaExport } from './sources.ts';
import { linesOf, type Step, slicesOf } from './steps.ts';
import { withoutStored } from './stored-samples.ts';

const STORES = {
  prometheus: { path: '/api/v1/read', read: remoteRead, tolerance: 0 },
  // It keeps about twelve digits of a value.
  victoriametrics: { path: '/api/v1/export', read: victoriaExport, tolerance: 1e-11 },
};

export type HistoryStore = keyof typeof STORES;

interface State {
  /** It differs for another source, selection or table. */
  job: string;
  position?: number;
  share: number;
  /** The samples that are new, and those that the table had already. */
  stored: number;
  repeated?: number;
  /** Those of the repeated ones that the source has with fewer digits. */
  rounded?: number;
  rejected: number;
  /** The response to the first request that was not stored in full. */
  reason?: string;
}

const REQUEST_BYTES = 1024 * 1024;
const PROGRESS_UNITS = 1e6;

export async function importHistory(store: HistoryStore, flags: HistoryFlags): Promise<void> {
  const server = findServer(flags, 'WRITE');
  try {
    process.exitCode = await copy({ ...sourceOf(store, flags), ...STORES[store] }, flags, server);
  } catch (error) {
    exitWith(explainFailure(error, server));
  }
}

async function copy(
  source: ReturnType<typeof sourceOf> & { readonly tolerance: number },
  flags: HistoryFlags,
  server: ServerAddress,
) {
  const {
    database,
    table,
    match,
    from,
    until,
    progress: file = `${database}.${table}.history.json`,
  } = flags;
  const startedAt = new Date().toISOString();
  printTarget(server);
  const client = writeClient(server);
  const { accessKeyId, secretAccessKey } = await client.config.credentials();
  const query = new URLSearchParams({ db: `${database}/${table}`, create: 'all' });
  const headers = { authorization: `Bearer ${accessKeyId}:${secretAccessKey}` };
  const target = {
    url: new URL(`/api/v1/write?${query}`, server.url),
    headers,
    agent: agentFor(server),
  };
  const reader = {
    ...target,
    url: new URL(`/api/v1/read?${new URLSearchParams({ db: query.get('db')! })}`, server.url),
  };
  const { streams } = openSender(
    client,
    { database, table, version: 1, load: undefined },
    () => {},
  );
  // Remote write creates the table. One that appends would store a sample that is sent again twice.
  const hasKeys = () =>
    tableHistory(client, flags).then(
      (description) => TableKind.fromDescription(description).storesRecordsAsGiven,
      () => false,
    );
  const jobNow = async () =>
    JSON.stringify([
      source.name,
      server.url,
      match,
      from,
      until,
      (await findTable(client, flags))?.CreationTime,
    ]);
  const kept: State | undefined = existsSync(file)
    ? JSON.parse(readFileSync(file, 'utf8'))
    : undefined;
  const state: State =
    kept?.job === (await jobNow()) ? kept : { job: '', share: 0, stored: 0, rejected: 0 };
  if (state === kept) process.stderr.write(`Resuming at ${Math.floor(100 * state.share)}%\n`);
  const progress = new Progress('importing', PROGRESS_UNITS);
  progress.begin({ bytes: state.share * PROGRESS_UNITS });
  try {
    for await (const { parts, position, share } of source.steps(state.position)) {
      const before = { ...state };
      const streamed = (await hasKeys()) ? await streamSamples(streams, parts) : undefined;
      const unstored = await withoutStored(reader, streamed?.left ?? parts, source.tolerance);
      state.stored += streamed?.added ?? 0;
      await write(target, unstored.parts, state);
      const written = state.stored + state.rejected - before.stored - before.rejected;
      state.repeated = (state.repeated ?? 0) + samplesIn(parts) - written;
      state.rounded = (state.rounded ?? 0) + unstored.rounded;
      progress.add({ bytes: (share - before.share) * PROGRESS_UNITS, rows: samplesIn(parts) });
      // The table exists once it has a sample.
      Object.assign(state, {
        position,
        share,
        job: state.job || (state.stored + state.repeated > 0 ? await jobNow() : ''),
      });
      replaceFile(file, JSON.stringify(state), 0o644);
    }
  } finally {
    progress.end();
  }
  rmSync(file, { force: true });
  const { stored, repeated = 0, rounded = 0, rejected, reason } = state;
  const all = stored + repeated + rejected;
  if (all === 0) throw new CommandError(EXIT.failed, 'the source has no such samples');
  const name = `${database}.${table}`;
  printLines([
    `Imported ${numberText(stored)} samples into ${name} in ${durationText(progress.seconds)}`,
    ...(repeated > 0 ? [`${numberText(repeated)} were stored already.`] : []),
    ...(rejected > 0 ? [`${numberText(rejected)} were rejected.`] : []),
  ]);
  const counts = { sourceRows: all, targetRows: all - rejected, copied: stored, rounded };
  const tables = [{ table: name, ...counts, missing: rejected, reason }];
  const about = { source: `${source.name[0]}`, target: server.url, match, from, until, startedAt };
  return conclude({ ...about, tables }, flags.report);
}

function samplesIn(parts: readonly SeriesPart[]): number {
  return sumOf(parts, ({ count }) => count);
}

function sourceOf(store: HistoryStore, { source, match, header = [], ...flags }: HistoryFlags) {
  const times = [
    timeOf('--from', flags.from) ?? -Infinity,
    timeOf('--until', flags.until) ?? Date.now(),
  ] as const;
  if (!(/^https?:/.test(source) && URL.canParse(source))) {
    if (store === 'prometheus')
      throw usage('--source is the URL of a server, such as http://127.0.0.1:9090');
    if (!existsSync(source)) throw usage(`--source is neither a URL nor a file: ${source}`);
    if (match !== undefined)
      throw usage('--match needs a server. Select the series when you export the file');
    const { size, mtimeMs } = statSync(source);
    return { name: [source, size, mtimeMs], steps: (at?: number) => linesOf(source, times, at) };
  }
  if (flags.from === undefined) throw usage('--from is required, such as --from 2026-01-01');
  const url = new URL(source);
  if (url.pathname === '/') url.pathname = STORES[store].path;
  const pairs = header.map((text) => /^([\w-]+): *(.*)$/.exec(text)?.slice(1) ?? []);
  if (pairs.some(({ length }) => length === 0)) throw usage("--header takes 'Name: value'");
  const peer: Peer = {
    url,
    headers: Object.fromEntries(pairs),
    agent: agentFor({ url: source, running: undefined }),
  };
  const steps = (at?: number): AsyncIterable<Step> =>
    slicesOf((slice) => STORES[store].read(peer, match ?? '{__name__=~".+"}', slice), times, at);
  return { name: [addressOf(peer), hash53(url.search + header)], steps };
}

/** A time without a zone is in UTC. */
function timeOf(flag: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const ms = /^\d{4}-\d\d-\d\d/.test(text)
    ? Date.parse(text.replace(/[T ][\d:.]+$/, '$&Z'))
    : Number.NaN;
  if (Number.isNaN(ms))
    throw usage(`${flag} takes a time such as 2026-01-01 or 2026-01-01T12:00:00Z`);
  return ms;
}

async function write(target: Peer, parts: readonly SeriesPart[], state: State): Promise<void> {
  const request = new ProtobufWriter();
  let sent = 0;
  for (const [at, { labels, samples, count }] of parts.entries()) {
    request.bytes(1, Buffer.concat([labels, samples]));
    sent += count;
    if (request.length < REQUEST_BYTES && at < parts.length - 1) continue;
    const answer = await post(target, PROTOBUF, snappyCompress(request.written));
    const written = Number(answer.headers['x-prometheus-remote-write-samples-written']);
    if (Number.isNaN(written)) throw refusal(target, answer);
    if (written < sent) state.reason ??= refusal(target, answer).message;
    state.stored += written;
    state.rejected += sent - written;
    sent = 0;
    request.clear();
  }
}
