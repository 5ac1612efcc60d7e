/**
 * Counts the bytes that queries transfer from a real S3-compatible store. Only a cluster keeps its
 * objects there, so the single server's data is restored into one, whose member then starts with
 * empty caches. Each query runs once, and finds the caches as the earlier ones have left them.
 *
 *     member ──► counting proxy ──► Ceph
 */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join } from 'node:path';
import { type CommonParts, startCommonParts } from '../../test/support/servers/cluster.ts';
import { startS3Server } from '../../test/support/servers/s3-server.ts';
import { runCommand } from '../../test/support/servers/tessera.ts';
import { rowsOf } from '../../test/support/sql/rows.ts';
import { checkResults, type Outcome } from './measure.ts';
import { type Scenario, tesseraData } from './scenario.ts';
import { MEMORY_FLAGS, SQL } from './tessera.ts';

export async function reportTransfers(
  temporary: string,
  scenario: Scenario,
  own: Outcome,
): Promise<void> {
  const backup = join(temporary, 'backup');
  await tessera('backup', 'create', backup, '--data', tesseraData(scenario));
  const s3 = await startS3Server();
  const proxy = await startProxy(new URL(s3.endpoint));
  let cluster: CommonParts | undefined;
  try {
    cluster = await startCommonParts({ s3: { ...s3, endpoint: proxy.endpoint } });
    await tessera('backup', 'restore', backup, '--into-cluster', ...cluster.argsOf('any', 'a'));
    const report = (what: string): void => {
      const bytes = proxy.takeBytes();
      const share = ((100 * bytes) / own.bytes).toFixed(3);
      console.log(`s3        ${what}: ${(bytes / 1e3).toFixed(0)} kB, ${share} % of the table`);
    };
    proxy.takeBytes();
    const flags = ['--clock', 'manual', ...MEMORY_FLAGS];
    const member = await cluster.startProcess('member', 'a', flags);
    report('start of the member');
    for (const query of scenario.queries) {
      const startMs = performance.now();
      const rows = await rowsOf(member.query, query.sql(0, SQL));
      const ms = performance.now() - startMs;
      report(`${query.name}, ${ms.toFixed(0)} ms`);
      const runs = new Map([[query.name, [{ ms, columns: [], rows }]]]);
      checkResults(query, own, { name: 'the cluster', runs });
    }
  } finally {
    await (cluster ?? s3).dispose();
    proxy.close();
  }
}

async function tessera(...args: readonly string[]): Promise<void> {
  const { code, stderr } = await runCommand(args);
  if (code !== 0) throw new Error(`tessera ${args.slice(0, 2).join(' ')} failed: ${stderr}`);
}

async function startProxy({ hostname, port }: URL) {
  let bytes = 0;
  const server = createServer({ noDelay: true }, (client) => {
    const store = connect({ host: hostname, port: Number(port), noDelay: true });
    store.on('data', (chunk) => {
      bytes += chunk.length;
    });
    client.on('error', () => store.destroy());
    store.on('error', () => client.destroy());
    client.pipe(store).pipe(client);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    endpoint: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    /** Returns the bytes of all responses since the last call, including their headers. */
    takeBytes(): number {
      const taken = bytes;
      bytes = 0;
      return taken;
    },
    close: () => server.close(),
  };
}
