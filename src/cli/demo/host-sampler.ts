/**
 * Samples this host's metrics as multi-measure records:
 *
 *   measure name   dimensions beside host   attributes
 *   cpu            core                     user_percent, system_percent, idle_percent
 *   load                                    load_1m, load_5m, load_15m
 *   memory                                  memory_total, memory_used, memory_free, swap_used
 *   disk           mount                    disk_size, disk_used, disk_used_percent
 *   network        interface                received_bytes, sent_bytes, received_per_s, sent_per_s
 *   processes                               processes_all, processes_running, processes_blocked
 *
 * Values that the platform does not report are omitted.
 */
import { hostname, loadavg } from 'node:os';
import type { Dimension } from '@aws-sdk/client-timestream-write';
import * as si from 'systeminformation';
import type { Record } from './write.ts';

export const HOST_TABLE = 'HostMetrics';

type Value = number | null | undefined;
/** What a function of the library reports. */
type Report<Read extends () => unknown> = Awaited<ReturnType<Read>>;

/**
 * Counts are BIGINT columns, and everything that may have a fraction is DOUBLE, because a column
 * never changes its type.
 */
const BIGINT = new Set([
  'memory_total',
  'memory_used',
  'memory_free',
  'swap_used',
  'disk_size',
  'disk_used',
  'received_bytes',
  'sent_bytes',
  'processes_all',
  'processes_running',
  'processes_blocked',
]);

export interface HostSample {
  readonly dimensions: readonly Dimension[];
  readonly records: readonly Record[];
}

export class HostSampler {
  readonly #dimensions: readonly Dimension[] = [{ Name: 'host', Value: hostname() }];

  async sample(timeMs: number): Promise<HostSample> {
    const [load, memory, disks, networks, processes] = await Promise.all([
      si.currentLoad(),
      si.mem(),
      si.fsSize(),
      si.networkStats('*'),
      si.processes(),
    ]);
    const [load_1m, load_5m, load_15m] = loadavg();
    const records = [
      ...load.cpus.map((core, number) => record('cpu', { core: String(number) }, cpuValues(core))),
      record('load', {}, { load_1m, load_5m, load_15m }),
      record('memory', {}, memoryValues(memory)),
      ...disks.map((disk) => record('disk', { mount: disk.mount }, diskValues(disk))),
      ...networks.map((net) => record('network', { interface: net.iface }, networkValues(net))),
      record('processes', {}, processValues(processes)),
    ];
    const written = records.filter((each) => each !== undefined);
    return {
      dimensions: this.#dimensions,
      records: written.map((each) => ({ ...each, Time: String(timeMs) })),
    };
  }
}

function cpuValues(core: Report<typeof si.currentLoad>['cpus'][number]) {
  return {
    user_percent: core.loadUser,
    system_percent: core.loadSystem,
    idle_percent: core.loadIdle,
  };
}

function memoryValues(memory: Report<typeof si.mem>) {
  return {
    memory_total: memory.total,
    memory_used: memory.active,
    memory_free: memory.available,
    swap_used: memory.swapused,
  };
}

function diskValues(disk: Report<typeof si.fsSize>[number]) {
  return { disk_size: disk.size, disk_used: disk.used, disk_used_percent: disk.use };
}

function networkValues(net: Report<typeof si.networkStats>[number]) {
  return {
    received_bytes: net.rx_bytes,
    sent_bytes: net.tx_bytes,
    received_per_s: net.rx_sec,
    sent_per_s: net.tx_sec,
  };
}

function processValues(processes: Report<typeof si.processes>) {
  return {
    processes_all: processes.all,
    processes_running: processes.running,
    processes_blocked: processes.blocked,
  };
}

/** A record of the known values; undefined when none is known. */
function record(
  measureName: string,
  dimensions: { readonly [name: string]: string },
  values: { readonly [name: string]: Value },
): Record | undefined {
  const known = Object.entries(values).filter(([, value]) => Number.isFinite(value));
  if (known.length === 0) return undefined;
  return {
    Dimensions: Object.entries(dimensions).map(([Name, Value]) => ({ Name, Value })),
    MeasureName: measureName,
    MeasureValueType: 'MULTI',
    MeasureValues: known.map(([name, value]) => ({
      Name: name,
      Value: BIGINT.has(name) ? String(Math.round(value ?? 0)) : String(value),
      Type: BIGINT.has(name) ? 'BIGINT' : 'DOUBLE',
    })),
  };
}
