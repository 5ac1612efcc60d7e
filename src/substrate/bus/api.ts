/** Public API of this directory: the message bus interface (bus.ts) and its implementation. */
export type { Bus, BusHandler, BusRequest, Heartbeat } from './bus.ts';
export { BusError } from './bus.ts';
export { NatsBus } from './nats-bus.ts';
