/**
 * `tessera import prometheus` and `tessera import victoriametrics`: copy the samples of another
 * store, in bulk (sample-stream.ts) or by remote write. A sample that is stored already is accepted
 * again, so any step can be repeated.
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
import { addressOf, type Peer, post, refusal } from './http-call.ts';
import { streamSamples } from './sample-stream.ts';
import { PROTOBUF, remoteRead, type SeriesPart, victoriaExport } from './sources.ts';
import { linesOf, type Step, slicesOf } from './steps.ts';

const STORES = {
  prometheus: { path: '/api/v1/read', read: remoteRead },
  victoriametrics: { path: '/api/v1/export', read: victoriaExport },
};

export type HistoryStore = keyof typeof STORES;

interface State {
  /** It differs for another source, selection or table. */
  job: string;
  position?: number;
  share: number;
  stored: number;
  rejected: number;
  /** The response to the first request that was not stored in full. */
  reason?: string;
}

const REQUEST_BYTES = 1024 * 1024;
const PROGRESS_UNITS = 1e6;

export async function importHistory(store: HistoryStore, flags: HistoryFlags): Promise<void> {
  const server = findServer(flags, 'WRITE');
  try {
    process.exitCode = await copy(sourceOf(store, flags), flags, server);
  } catch (error) {
    exitWith(explainFailure(error, server));
  }
}

async function copy(
  source: ReturnType<typeof sourceOf>,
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
      match,
      from,
      until,
      (await findTable(client, flags))?.CreationTime,
    ]);
  const kept: State | undefined = existsSync(file)
    ? JSON.parse(readFileSync(file, 'utf8'))
    : undefined;
  const state =
    kept?.job === (await jobNow()) ? kept : { job: '', share: 0, stored: 0, rejected: 0 };
  if (state === kept) process.stderr.write(`Resuming at ${Math.floor(100 * state.share)}%\n`);
  const progress = new Progress('importing', PROGRESS_UNITS);
  progress.begin({ bytes: state.share * PROGRESS_UNITS });
  try {
    for await (const { parts, position, share } of source.steps(state.position)) {
      const before = { ...state };
      const left = (await hasKeys()) ? await streamSamples(streams, parts) : parts;
      state.stored += samplesIn(parts) - samplesIn(left);
      await write(target, left, state);
      progress.add({
        bytes: (share - before.share) * PROGRESS_UNITS,
        rows: state.stored - before.stored,
      });
      // The table exists once it has a sample.
      Object.assign(state, {
        position,
        share,
        job: state.job || (state.stored > 0 ? await jobNow() : ''),
      });
      replaceFile(file, JSON.stringify(state), 0o644);
    }
  } finally {
    progress.end();
  }
  rmSync(file, { force: true });
  const { stored, rejected, reason } = state;
  if (stored + rejected === 0)
    throw new CommandError(EXIT.failed, 'the source has no such samples');
  process.stderr.write(
    `Imported ${numberText(stored)} samples into ${database}.${table} in ${durationText(progress.seconds)}\n`,
  );
  if (rejected > 0) process.stderr.write(`${numberText(rejected)} were rejected. ${reason}\n`);
  return rejected > 0 ? EXIT.failed : EXIT.ok;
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
