/** Idle timeouts of connections. */
import type { Socket } from 'node:net';

/** Makes the HTTP server close the connection after `ms` of inactivity; 0 disables the timeout. */
export function closeWhenSilent(socket: Socket, ms: number): void {
  socket.setTimeout(ms);
}
