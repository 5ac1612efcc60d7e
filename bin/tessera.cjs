#!/usr/bin/env node
// CommonJS, so that this is done before anything else is loaded: how Node's parts, which are made for
// small programs, are to treat a database.
require('./node-version.cjs');
const unbuilt = require('./build-clone.cjs').buildClone();
if (unbuilt) {
  console.error(`tessera: ${unbuilt}`);
  process.exit(1);
}
const { enableCompileCache } = require('node:module');
const { join } = require('node:path');

// DuckDB holds a thread of the pool for each running query, and the four that Node gives by default
// would starve file access. (Old versions, which are turned away above, do not know `??=`.)
process.env.UV_THREADPOOL_SIZE = process.env.UV_THREADPOOL_SIZE || '16';

// Compiled code is kept for the next start (src/host/process/compiler.ts), where nobody else can write who
// cannot change the program. Node has this since version 22. Worker threads only follow the variable.
const compiled = process.env.NODE_COMPILE_CACHE || join(__dirname, '..', 'dist', 'compiled');
process.env.NODE_COMPILE_CACHE = compiled;
if (enableCompileCache) enableCompileCache(compiled);

// The memory of request bodies is kept for the next ones. Linux's malloc gives it back to the system
// as long as it has never freed a large block: so here is one. Nobody writes to it, and it is gone with
// the first collection. Slabs of the memory store are larger, and stay apart from what malloc keeps.
Buffer.allocUnsafeSlow(15 * 1024 * 1024);

void import('../dist/main.js');
