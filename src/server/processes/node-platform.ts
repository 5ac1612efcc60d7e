/**
 * The production implementation of the ports in server/platform.ts: real time, disks, threads and
 * sockets.
 */

import { Readiness } from '../../api/admin/api.ts';
import { openTarget } from '../../backup/api.ts';
import { assertDefined } from '../../base/assert.ts';
import { ManualClock, systemClock } from '../../host/clock.ts';
import type { Config } from '../../host/config/config.ts';
import { DiskSpace } from '../../host/files/disk-space.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import type { Logger } from '../../host/logger.ts';
import { tuneForBuffers } from '../../host/memory/heap-tuning.ts';
import { createRegistry } from '../../host/metrics/metrics.ts';
import { httpPost } from '../../host/network/http-post.ts';
import { endProcess } from '../../host/process/end-process.ts';
import { systemRandom } from '../../host/random.ts';
import { systemTimers } from '../../host/timers.ts';
import { ThreadSealer } from '../../maintenance/api.ts';
import { WorkerPool } from '../../query/execute/api.ts';
import { openS3Buckets } from '../../substrate/buckets/api.ts';
import { openSns, type Receiver, WebhookReceiver } from '../../substrate/notifications/api.ts';
import type { ServerDeps } from '../deps.ts';
import { openMemoryBudget } from '../memory-budget.ts';
import { type Certificates, openCertificates } from '../network/certificate.ts';
import { newOutgoing } from '../network/outgoing.ts';
import type { Platform } from '../platform.ts';
import { warmUp } from './warm-up.ts';

/** Returns what all components of a member on this machine share. */
export function nodeDeps(config: Config, logger: Logger): ServerDeps {
  const certificates = openCertificates(config, logger);
  return {
    config,
    logger,
    registry: createRegistry(),
    readiness: new Readiness(),
    clock:
      config.clock === 'manual'
        ? new ManualClock(config.clockStartMs ?? systemClock.nowMs())
        : systemClock,
    certificates,
    platform: nodePlatform(config, certificates, logger),
  };
}

export function nodePlatform(config: Config, certificates: Certificates, logger: Logger): Platform {
  const machine = { disk: nodeDisk, random: systemRandom, timers: systemTimers };
  return {
    ...machine,
    clock: systemClock,
    memoryBudget: openMemoryBudget(config),
    watchDisk: (options) => DiskSpace.watch(options),
    startQueryWorkers: (options) => new WorkerPool(options),
    startSealer: (options) => {
      if (options.isForLoads) tuneForBuffers();
      return new ThreadSealer(options);
    },
    warmUp: ({ workerPool, magnetic }) => warmUp({ workerPool, magnetic, logger }),
    memberClient: (headers) => httpPost(newOutgoing({ config, certificates, logger }), headers),
    openBuckets: (store) =>
      openS3Buckets({ ...machine, access: { ...store, region: config.region } }),
    openBackupTarget: (location) => openTarget(location, machine),
    openReceivers: () => openReceivers(config),
    openDestination: async ({ format, address: url, key }) =>
      format === 'sns'
        ? await openSns(assertDefined(config.notifications.sns, 'settings for SNS'))
        : new WebhookReceiver({ url, key, clock: systemClock }),
    exit: () => endProcess(1),
  };
}

async function openReceivers({ notifications }: Config): Promise<readonly Receiver[]> {
  const { sns, webhook } = notifications;
  return [
    ...(sns ? [await openSns(sns)] : []),
    ...(webhook ? [new WebhookReceiver({ ...webhook, clock: systemClock })] : []),
  ];
}
