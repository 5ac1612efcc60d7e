/**
 * A network between local processes that can be partitioned. Each listener is reached through a
 * proxy. The caller is identified by its process, so all processes use the same addresses.
 *
 *   caller ──► proxy ══ partition: bytes wait here, in one direction or both ══► listener
 *
 * A partition is silent: connections stay open, and new ones get no response. Bytes sent in the
 * meantime arrive when it heals, or never if the connection was dropped by then. Processes that
 * have not joined, such as test clients, are never partitioned.
 */
import { once } from 'node:events';
import { readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { Writable } from 'node:stream';

const HOST = '127.0.0.1';
/** The positions of columns in a line of /proc/net/tcp. */
const COLUMN = { local: 1, remote: 2, inode: 9 } as const;

/** Whether traffic from `from` to `to` is blocked. */
type Cut = (from: string, to: string) => boolean;

const NOTHING: Cut = () => false;

export class Network {
  /** Names by process id. */
  readonly #names = new Map<number, string>();
  readonly #doors: Server[] = [];
  readonly #wires = new Set<Wire>();
  #isCut = NOTHING;
  /** Names by connection, keyed as in callOf(). Valid only for this turn of the event loop. */
  #callers: ReadonlyMap<string, string> | undefined;

  /** Returns the time that bytes take in each direction. It applies to later connections. */
  delayMs: Ends['delayMs'];

  /** From now on the process is known by this name, which others may have had before it. */
  join(name: string, pid: number): void {
    this.#names.set(pid, name);
  }

  /** Opens a proxy for the named listener at `port`, and returns the proxy's port. */
  async open(name: string, port: number): Promise<number> {
    const door = createServer({ pauseOnConnect: true }, (near) => {
      const call = callOf(near.remotePort ?? 0, near.localPort ?? 0);
      const wire = new Wire(near, {
        from: () => this.#callerOf(call),
        to: name,
        port,
        delayMs: this.delayMs,
      });
      this.#wires.add(wire);
      wire.obey(this.#isCut);
    }).listen(0, HOST);
    this.#doors.push(door);
    await once(door, 'listening');
    return (door.address() as AddressInfo).port;
  }

  cut(isCut: Cut): void {
    this.#isCut = isCut;
    for (const wire of this.#wires) {
      if (wire.isOver) this.#wires.delete(wire);
      else wire.obey(isCut);
    }
  }

  /** With `givenUp`, no connection survives the partition. */
  heal({ givenUp }: { readonly givenUp: boolean }): void {
    for (const wire of this.#wires) if (givenUp && wire.isCut) wire.end();
    this.cut(NOTHING);
  }

  close(): void {
    for (const wire of this.#wires) wire.end();
    for (const door of this.#doors) door.close();
  }

  /** Empty for a process that has not joined. */
  #callerOf(call: string): string {
    if (this.#callers === undefined) {
      this.#callers = this.#findCallers();
      setImmediate(() => (this.#callers = undefined));
    }
    return this.#callers.get(call) ?? '';
  }

  #findCallers(): ReadonlyMap<string, string> {
    const names = new Map<string, string>();
    for (const [pid, name] of this.#names) {
      for (const file of filesOf(pid)) names.set(file, name);
    }
    const callers = new Map<string, string>();
    for (const line of readFileSync('/proc/net/tcp', 'utf8').split('\n').slice(1, -1)) {
      const columns = line.trim().split(/\s+/);
      const name = names.get(`socket:[${columns[COLUMN.inode]}]`);
      const [local, remote] = [COLUMN.local, COLUMN.remote].map((at) =>
        Number.parseInt(columns[at]?.split(':')[1] ?? '', 16),
      );
      if (name !== undefined) callers.set(callOf(local!, remote!), name);
    }
    return callers;
  }
}

function callOf(callerPort: number, doorPort: number): string {
  return `${callerPort} to ${doorPort}`;
}

interface Ends {
  /** Scans the open files of all processes, so it is called only during a partition. */
  readonly from: () => string;
  readonly to: string;
  /** Where `to` listens. */
  readonly port: number;
  readonly delayMs?: ((from: string, to: string) => number) | undefined;
}

/** One proxied connection. */
class Wire {
  readonly #near: Socket;
  readonly #ends: Ends;
  #from: string | undefined;
  /** Undefined until the listener is reachable. */
  #far: Socket | undefined;
  #isCut = NOTHING;

  constructor(near: Socket, ends: Ends) {
    this.#near = near;
    this.#ends = ends;
    near.setNoDelay(true).on('error', () => {}); // Followed by `close`.
  }

  get isCut(): boolean {
    return this.#isCutThere || this.#isCutBack;
  }

  get isOver(): boolean {
    return this.#near.destroyed && this.#far?.destroyed !== false;
  }

  obey(isCut: Cut): void {
    this.#isCut = isCut;
    if (this.#far === undefined && !this.isCut) this.#connect();
    if (this.#far === undefined) return;
    const delayMs = this.#ends.delayMs?.(this.#caller, this.#ends.to);
    carry(this.#near, this.#far, !this.#isCutThere, delayMs);
    carry(this.#far, this.#near, !this.#isCutBack, delayMs);
  }

  end(): void {
    this.#near.destroy();
    this.#far?.destroy();
  }

  get #isCutThere(): boolean {
    return this.#isCut !== NOTHING && this.#isCut(this.#caller, this.#ends.to);
  }

  get #isCutBack(): boolean {
    return this.#isCut !== NOTHING && this.#isCut(this.#ends.to, this.#caller);
  }

  get #caller(): string {
    this.#from ??= this.#ends.from();
    return this.#from;
  }

  #connect(): void {
    const [near, far] = [this.#near, connect({ port: this.#ends.port, host: HOST, noDelay: true })];
    this.#far = far.on('error', () => {});
    near.once('close', () => this.#isCutThere || far.destroySoon());
    far.once('close', () => this.#isCutBack || near.destroySoon());
  }
}

function carry(source: Socket, target: Socket, passes: boolean, delayMs = 0): void {
  source.unpipe();
  if (!passes) return;
  if (source.destroyed) target.destroySoon();
  else source.pipe(delayMs === 0 ? target : delayed(target, delayMs));
}

function delayed(target: Socket, delayMs: number): Writable {
  return new Writable({
    write(bytes, _, done) {
      setTimeout(() => target.write(bytes), delayMs);
      done();
    },
  });
}

function filesOf(pid: number): readonly string[] {
  const directory = `/proc/${pid}/fd`;
  try {
    return readdirSync(directory).map((file) => linkOf(`${directory}/${file}`));
  } catch {
    return []; // The process has exited.
  }
}

/** Empty when the file has been closed meanwhile. */
function linkOf(path: string): string {
  try {
    return readlinkSync(path);
  } catch {
    return '';
  }
}
