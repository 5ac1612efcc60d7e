/** Tests what keeps the tests apart from the machine that runs them. Nothing is sent anywhere. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { describe, expect, test, vi } from 'vitest';
import { installed } from '../support/clients/installed-tools.ts';
import { GUARD, MINIMAL_ENVIRONMENT, scrub } from './environment.ts';

describe('the loopback guard', () => {
  const { guard } = createRequire(import.meta.url)(GUARD);

  /** Returns what becomes of a connection attempt on a fake socket. */
  function attempt(args: readonly unknown[]): Promise<string> {
    return new Promise((resolve) => {
      const socket = {
        connect: (..._: readonly unknown[]) => resolve('connects'),
        destroy: ({ message }: Error) => resolve(message),
      };
      guard(socket);
      socket.connect(...args);
    });
  }
  const formsOf = (host: string) => [[80, host], [{ port: 80, host }], [[{ port: 80, host }]]];

  test.each(['192.0.2.1', '::ffff:192.0.2.1', '2001:db8::1', 'db.invalid', '127.0.0.1.invalid'])(
    'refuses %s',
    async (host) => {
      for (const args of formsOf(host)) expect(await attempt(args)).toContain(`not to ${host}`);
    },
  );

  test('allows this machine', async () => {
    const hosts = [
      '127.0.0.1',
      '127.0.0.2',
      'localhost',
      '::1',
      '::ffff:127.0.0.1',
      '::ffff:7f00:1',
    ];
    for (const args of [...hosts.flatMap(formsOf), [80], ['socket'], [{ path: 'socket' }]]) {
      expect(await attempt(args)).toBe('connects');
    }
  });

  test('is active in a test, in its child processes and in their threads', () => {
    expect(Socket.prototype.connect.name).toBe('connectToLoopback');
    const print = "console.log(require('node:net').Socket.prototype.connect.name)";
    const program = `${print}; new worker_threads.Worker(${JSON.stringify(print)}, { eval: true })`;
    for (const env of [process.env, MINIMAL_ENVIRONMENT]) {
      const output = execFileSync(process.execPath, ['-e', program], { env, encoding: 'utf8' });
      expect(output).toBe('connectToLoopback\n'.repeat(2));
    }
  });
});

test("the caller's settings are removed, and instance metadata is off", () => {
  const environment = {
    TESSERA_BACKUP: 's3://production',
    AWS_PROFILE: 'work',
    AWS_EC2_METADATA_DISABLED: 'false',
    LANG: 'C',
  };
  scrub(environment);
  expect(environment).toEqual({ ...MINIMAL_ENVIRONMENT, LANG: 'C' });
  expect(process.env['AWS_EC2_METADATA_DISABLED']).toBe('true');
  expect(Object.keys(process.env).filter((name) => name.startsWith('TESSERA_'))).toEqual([]);
});

test('of two concurrent installations, the one that finishes first is kept', () => {
  const parent = mkdtempSync(join(tmpdir(), 'tessera-tools-'));
  const fill = (name: string) => (target: string) => writeFileSync(join(target, name), '');
  const overtaken = (target: string) => {
    installed(['client'], fill('fast'), parent);
    fill('slow')(target);
  };
  const directory = installed(['client'], overtaken, parent);
  expect(readdirSync(directory)).toEqual(['fast']);
  expect(readdirSync(parent)).toEqual([basename(directory)]);
  const again = vi.fn();
  expect(installed(['client'], again, parent)).toBe(directory);
  expect(again).not.toHaveBeenCalled();
});
