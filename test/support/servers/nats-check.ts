/** Runs deploy/nats-check.sh with the programs that Debian, or the image of NATS, has. */
import { execFile } from 'node:child_process';
import { mkdtemp, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { onTestFinished } from 'vitest';

const run = promisify(execFile);
const APPLETS = ['sh', 'nc', 'timeout', 'grep', 'sed', 'cut', 'sleep'];

interface Target {
  /** The URL of the server's monitoring port. */
  readonly monitor: string;
  readonly pid: number;
}

type Verdict = 'healthy' | 'recovering' | 'restarted';

export interface NatsCheck {
  /** Restarts nothing. Later runs remember what earlier ones have seen. */
  run(options?: Partial<Target> & { readonly recoverySeconds?: number }): Promise<Verdict>;
}

/** A concurrent test passes the `onTestFinished` of its context. */
export async function natsCheck(
  target: Target & { readonly tools: 'curl' | 'busybox' },
  onFinished = onTestFinished,
): Promise<NatsCheck> {
  const { tools } = target;
  const directory = await mkdtemp(join(tmpdir(), 'tessera-nats-check-'));
  onFinished(() => rm(directory, { recursive: true }));
  if (tools === 'busybox') {
    const program = (await run('sh', ['-c', 'command -v busybox'])).stdout.trim();
    for (const name of APPLETS) await symlink(program, join(directory, name));
  }
  return {
    run({ monitor = target.monitor, pid = target.pid, recoverySeconds } = {}) {
      const env = {
        PATH: tools === 'busybox' ? directory : process.env['PATH'],
        NATS_MONITOR: new URL(monitor).host,
        NATS_CHECK_STATE: join(directory, 'state'),
        NATS_RECOVERY_SECONDS: recoverySeconds?.toString(),
      };
      const args = ['deploy/nats-check.sh', String(pid), 'echo', 'restarted'];
      return new Promise((resolve, reject) => {
        execFile('sh', args, { env }, (error, stdout) => {
          if (error === null) resolve('healthy');
          else if (stdout.endsWith('restarted\n')) resolve('restarted');
          else if (stdout.includes('recovering')) resolve('recovering');
          else reject(error);
        });
      });
    },
  };
}
