/**
 * Makes a Node.js process refuse TCP connections to other machines, before it resolves a name or
 * sends a packet. environment.ts preloads this file into every process of a test, so it is written
 * in syntax that the unsupported versions in old-node.test.ts understand too.
 */
// biome-ignore lint/style/useNodejsImportProtocol: Node.js 12 does not know the prefix.
const net = require('net');

/** The unspecified addresses also lead to this machine. */
function isLoopback(host) {
  // A URL has ::ffff:127.0.0.1 in hexadecimal.
  if (/^::ffff:7f[\da-f]{2}:[\da-f]+$/i.test(host)) return true;
  const address = host.toLowerCase().replace(/^::ffff:/, '');
  if (net.isIPv4(address)) return address.startsWith('127.') || address === '0.0.0.0';
  return ['localhost', '::1', '::'].includes(address);
}

/**
 * Whether the host is one of test/support/faults/hosts.ts, and this process runs on another of them.
 * Those are network namespaces without a route to any other machine, and the variable names one.
 */
function isOwnHost(host) {
  const namespace = process.env.TEST_OWN_NETWORK;
  if (!namespace || !net.isIPv4(host) || !host.startsWith('10.0.')) return false;
  // biome-ignore lint/style/useNodejsImportProtocol: as above.
  return require('fs').readlinkSync('/proc/self/ns/net') === namespace;
}

/** Returns the host in any form of the arguments of `Socket.connect`; none for a Unix socket. */
function hostOf(args) {
  const [first, second] = Array.isArray(args[0]) ? args[0] : args;
  if (typeof first === 'object') return first.path ? undefined : first.host;
  return typeof second === 'string' ? second : undefined;
}

function guard(prototype) {
  const { connect } = prototype;
  prototype.connect = function connectToLoopback(...args) {
    const host = hostOf(args);
    if (!host || isLoopback(host) || isOwnHost(host)) return connect.apply(this, args);
    const error = new Error(`tests connect only to loopback addresses, not to ${host}`);
    // Writes are buffered meanwhile, as they are during a real attempt.
    this.connecting = true;
    setImmediate(() => this.destroy(Object.assign(error, { code: 'EACCES' })));
    return this;
  };
}

// npm has a switch of its own (npm_config_offline), which the tests that install packages turn off.
const isNpm = /[\\/]np[mx](-cli\.js)?$/.test(process.argv[1] || '');
if (!isNpm) guard(net.Socket.prototype);

module.exports = { guard };
