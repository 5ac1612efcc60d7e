/** The production implementation of the ports in platform.ts: real time, disks, threads and sockets. */
import { openTarget } from '../backup/api.ts';
import { systemClock } from '../host/clock.ts';
import type { Config } from '../host/config/config.ts';
import { DiskSpace } from '../host/disk-space.ts';
import { endProcess } from '../host/end-process.ts';
import { httpPost } from '../host/http-post.ts';
import type { Logger } from '../host/logger.ts';
import { nodeDisk } from '../host/node-disk.ts';
import { systemRandom } from '../host/random.ts';
import { systemTimers } from '../host/timers.ts';
import { EngineRoom } from '../query/execute/api.ts';
import { openS3Buckets } from '../substrate/buckets/api.ts';
import { openSns, type Receiver, WebhookReceiver } from '../substrate/notifications/api.ts';
import { ThreadSealer } from '../tasks/api.ts';
import type { Certificates } from './certificate.ts';
import { newOutgoing } from './outgoing.ts';
import type { Platform } from './platform.ts';
import { warmUp } from './warm-up.ts';

export function nodePlatform(config: Config, certificates: Certificates, logger: Logger): Platform {
  const machine = { disk: nodeDisk, random: systemRandom, timers: systemTimers };
  return {
    ...machine,
    clock: systemClock,
    watchDisk: (options) => DiskSpace.watch(options),
    startQueryWorkers: (options) => new EngineRoom(options),
    startSealer: (options) => new ThreadSealer(options),
    warmUp: ({ room, magnetic }) => warmUp({ room, magnetic, logger }),
    memberClient: (headers) => httpPost(newOutgoing({ config, certificates, logger }), headers),
    openBuckets: (store) =>
      openS3Buckets({ ...machine, access: { ...store, region: config.region } }),
    openBackupTarget: (place, folder) => openTarget(place, { ...machine, folder }),
    openReceivers: () => openReceivers(config),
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
