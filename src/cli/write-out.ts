/** Writes data to stdout with backpressure, and exits quietly on EPIPE, as after `| head`. */
import { EXIT } from './exit.ts';

export async function writeOut(data: string | Uint8Array): Promise<void> {
  if (data.length === 0) return;
  await new Promise<void>((resolve, reject) => {
    process.stdout.write(data, (error) => {
      if (!error) resolve();
      else if ((error as NodeJS.ErrnoException).code === 'EPIPE') process.exit(EXIT.ok);
      else reject(error);
    });
  });
}
