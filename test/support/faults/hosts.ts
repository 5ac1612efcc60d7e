/**
 * Separate hosts on one machine. Each is a network namespace with an address on a common bridge,
 * and has no route beyond it. A link can lose its packets silently, in one direction.
 *
 *   test ──► port on its own loopback ──► relay on the host `client` ──► bridge ──► any host
 *
 * A namespace lasts as long as a process that holds it, and that process ends with the test's own.
 */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readlinkSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { promisify } from 'node:util';

const run = promisify(execFile);

/** Packets that are routed through this address are lost, because no host has its MAC address. */
const NOWHERE = '10.0.255.254';
const LOSING_TABLE = 9;

const RELAY = `process.on('message', ({ host, port }, server) => {
  server.on('connection', (near) => {
    const far = require('node:net').connect(port, host);
    for (const [one, other] of [[near, far], [far, near]]) one.on('error', () => other.destroy()).pipe(other);
  });
  process.send('listening');
}).on('disconnect', () => process.exit());`;

export class Hosts<Name extends string> {
  readonly addresses: Readonly<Record<Name, string>>;
  readonly #holders = new Map<string, ChildProcess>();
  #relay: ChildProcess | undefined;

  private constructor(addresses: Readonly<Record<Name, string>>) {
    this.addresses = addresses;
  }

  /** The addresses must be in 10.0.0.0/16. */
  static async create<Name extends string>(addresses: Readonly<Record<Name, string>>) {
    const hosts = new Hosts(addresses);
    await hosts.#hold('bridge');
    await hosts.#ip('bridge', 'link add br0 type bridge', 'link set br0 up');
    for (const [name, address] of Object.entries({ ...addresses, client: '10.0.255.1' })) {
      const pid = await hosts.#hold(name);
      await hosts.#ip(
        'bridge',
        `link add to-${name} type veth peer name eth0 netns ${pid}`,
        `link set to-${name} master br0 up`,
      );
      await hosts.#ip(
        name,
        `address add ${address}/16 dev eth0`,
        'link set eth0 up',
        'link set lo up',
        `neighbour add ${NOWHERE} lladdr 02:00:00:00:00:01 dev eth0`,
        `route add default via ${NOWHERE} table ${LOSING_TABLE}`,
      );
    }
    const [program, ...args] = hosts.launcher('client');
    hosts.#relay = spawn(program!, [...args, process.execPath, '-e', RELAY], {
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
    });
    return hosts;
  }

  /** Returns a command that runs its arguments on the host, for no longer than this process lives. */
  launcher(name: Name | 'client' | 'bridge'): readonly string[] {
    const target = `${this.#holders.get(name)!.pid}`;
    const enter = ['setpriv', '--pdeathsig', 'KILL', 'nsenter', '--net', '--target', target];
    // See test/harness/loopback-only.cjs.
    return [...enter, 'env', `TEST_OWN_NETWORK=${readlinkSync(`/proc/${target}/ns/net`)}`];
  }

  /** Resolves with a URL at which the test reaches a port of the host. */
  async urlOf(name: Name, port: number): Promise<string> {
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    const own = (server.address() as AddressInfo).port;
    this.#relay!.send({ host: this.addresses[name], port }, server);
    await once(this.#relay!, 'message');
    server.close();
    return `http://127.0.0.1:${own}`;
  }

  /** Loses the packets from one host to another, or only those to one port. */
  async drop(from: Name, to: Name, port?: number): Promise<void> {
    const only = port === undefined ? '' : `ipproto tcp dport ${port}`;
    await this.#ip(from, `rule add to ${this.addresses[to]} ${only} lookup ${LOSING_TABLE}`);
  }

  async heal(): Promise<void> {
    for (const name of Object.keys(this.addresses))
      await this.#ip(name, `rule flush lookup ${LOSING_TABLE}`);
  }

  dispose(): void {
    for (const child of [this.#relay, ...this.#holders.values()]) child?.kill('SIGKILL');
  }

  async #hold(name: string): Promise<number> {
    const holder = spawn('unshare', ['--net', 'sh', '-c', 'echo && exec cat']);
    this.#holders.set(name, holder);
    await once(holder.stdout, 'data');
    return holder.pid!;
  }

  async #ip(name: string, ...commands: readonly string[]): Promise<void> {
    const [program, ...args] = this.launcher(name as Name);
    await run(program!, [...args, 'sh', '-c', commands.map((each) => `ip ${each}`).join(' && ')]);
  }
}
