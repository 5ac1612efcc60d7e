/**
 * Writes benchmark results to the file given by `--json FILE`. Each benchmark replaces only its own
 * top-level keys, so that one file can hold the results of several:
 *
 *   machine                     the machine; the keys from `history` on include their own
 *   queries.NAME.tessera        median_ms, p95_ms, cpu_ms; `"tessera, magnetic"` for another state
 *   queries.NAME.peers.PEER     the same for another database
 *   cold                        like queries, but each measured right after a restart
 *   ingest, size, throughput    .tessera, .peers.PEER
 *   questions                   seed, table, rows, questions: sql, STATE.tessera, STATE.PEER
 *   history                     questions.NAME: rows, median_ms per system, ratio; loads
 *   floor                       by query type
 *   growth                      by direction and store, then by query type, one entry per size
 *   reading_while_writing       writes, queries.NAME
 *   many_series                 sizes.N: ingest, memory, queries.NAME
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { textFlag } from './flags.ts';

export function writeResults(results: object): void {
  const file = textFlag('json');
  if (file === undefined) return;
  const before = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : {};
  writeFileSync(file, `${JSON.stringify({ ...before, ...results }, undefined, 2)}\n`);
}
