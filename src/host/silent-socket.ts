/** Idle timeouts of connections. */

/** Makes the HTTP server close the connection after `ms` of inactivity; 0 disables the timeout. */
export function closeWhenSilent(socket: { setTimeout(ms: number): unknown }, ms: number): void {
  socket.setTimeout(ms);
}
