/** All databases that Tessera is compared with, time-series servers first. */
import type { System } from '../tsbs/system.ts';
import { CHDB, DUCKDB, EmbeddedPeer } from './embedded-peer.ts';
import { InfluxDb } from './influxdb.ts';
import { PostgreSql } from './postgresql.ts';
import { QuestDb } from './questdb.ts';
import { VictoriaMetrics } from './victoria-metrics.ts';

interface PeerSource {
  readonly name: string;
  /** `programs` may outlast the run. Rejects if that is not possible on this machine. */
  install(directory: string, programs: string): Promise<System>;
}

export const PEERS: readonly PeerSource[] = [
  {
    name: 'victoria-metrics',
    install: (directory, programs) => VictoriaMetrics.build(directory, programs),
  },
  { name: 'influxdb', install: (directory) => InfluxDb.install(directory) },
  { name: 'questdb', install: (directory, programs) => QuestDb.install(directory, programs) },
  {
    name: 'duckdb',
    install: (directory, programs) => EmbeddedPeer.install(directory, DUCKDB, programs),
  },
  { name: 'postgresql', install: (directory) => PostgreSql.install(directory) },
  {
    name: 'chdb',
    install: (directory, programs) => EmbeddedPeer.install(directory, CHDB, programs),
  },
];
