/** Derives a fleet from the flags, and keeps the data that each system has loaded for it. */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { listFlag, numberFlag, switchFlag } from '../lib/flags.ts';
import {
  type FleetQuery,
  HOUR_MS,
  meters,
  type Scope,
  scrapes,
  type Workload,
} from './workloads.ts';

export interface Scenario extends Scope {
  readonly name: string;
  readonly workload: Workload;
  readonly partitionKey: string | undefined;
  readonly queries: readonly FleetQuery[];
  /** Has the programs of the peers, and a directory for each fleet. */
  readonly root: string;
  /** Has a directory for each system. Both choices of the partition key share the peers' data. */
  readonly directory: string;
}

export function scenarioOf(series: number, keep: string): Scenario {
  const readings = numberFlag('readings', 64);
  const shape = switchFlag('scrapes') ? scrapes : meters;
  const workload = shape({ series });
  const partitionKey = switchFlag('no-partition-key') ? undefined : workload.partitionKey;
  const root = resolve(keep);
  const directory = join(root, `${shape.name}-${series}x${readings}`);
  const hours = Math.ceil((readings * workload.intervalMs) / HOUR_MS);
  const scope = { series, readings, fromMs: startOf(directory, hours) };
  const parts = listFlag('queries') ?? [''];
  const queries = workload
    .queries(scope)
    .filter(({ name }) => parts.some((part) => name.includes(part)));
  if (queries.length === 0) throw new Error('--queries matches no query');
  const name = `${shape.name}: ${series} series of ${readings} rows, partition key ${partitionKey ?? 'none'}`;
  return { ...scope, name, workload, partitionKey, queries, root, directory };
}

/** Returns the time of the first rows, which stays the same for as long as the data is kept. */
function startOf(directory: string, hours: number): number {
  const file = join(directory, 'from-ms');
  mkdirSync(directory, { recursive: true });
  if (!existsSync(file))
    writeFileSync(file, `${(Math.floor(Date.now() / HOUR_MS) - hours) * HOUR_MS}`);
  return Number(readFileSync(file, 'utf8'));
}

/** The directory of one system. It is emptied unless an earlier run has finished loading it. */
export class Home {
  readonly path: string;
  readonly isLoaded: boolean;

  constructor(path: string, { reloads = false } = {}) {
    this.path = path;
    this.isLoaded = !reloads && existsSync(join(path, 'loaded'));
    if (!this.isLoaded) rmSync(path, { recursive: true, force: true });
    mkdirSync(path, { recursive: true });
  }

  markLoaded(): void {
    writeFileSync(join(this.path, 'loaded'), '');
  }
}

/** Returns the name of a Tessera's directory; `label` distinguishes another checkout's. */
export function tesseraHome({ directory, partitionKey }: Scenario, label = 'tessera'): string {
  return join(directory, partitionKey === undefined ? `${label}-no-key` : label);
}

export function tesseraData(scenario: Scenario): string {
  return join(tesseraHome(scenario), 'data');
}
