/** Idle timeouts of connections. */

export interface TimedSocket {
  setTimeout(ms: number): unknown;
}

/** Makes the HTTP server close the connection after `ms` of inactivity; 0 disables the timeout. */
export function closeWhenSilent(socket: TimedSocket, ms: number): void {
  socket.setTimeout(ms);
}
