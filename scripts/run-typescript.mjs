/**
 * Runs a test program, such as the simulation, on a Node version that can execute TypeScript. If
 * the current version cannot, another one is installed from npm.
 */
import { spawnSync } from 'node:child_process';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { testNode } from './other-node.mjs';

const { root, prepare } = createRequire(import.meta.url)('./prepare.cjs');

prepare();
const node = process.features.typescript ? process.execPath : testNode();
const [main, ...args] = process.argv.slice(2);
const { status } = spawnSync(node, [join(root, main), ...args], { stdio: 'inherit' });
process.exitCode = status ?? 1;
