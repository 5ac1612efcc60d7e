import { Registry } from 'prom-client';
import { beforeEach, expect, it } from 'vitest';
import { REFUSALS_LOGGED_MAX, SIGNATURES_WRONG_MAX } from '../base/limits/requests.ts';
import { AuditLog } from './audit-log.ts';
import { type Claim, KeyGuard } from './key-guard.ts';
import { refusalCounter } from './metrics.ts';

let nowMs: number;
let lines: Record<string, unknown>[];
let guard: KeyGuard;

beforeEach(() => {
  nowMs = 0;
  lines = [];
  const log = (line: object): void => void lines.push({ ...line });
  const clock = { elapsedMs: () => nowMs };
  guard = new KeyGuard({
    clock,
    auditLog: new AuditLog({ clock, logger: { info: log } as never }),
    refusals: refusalCounter(new Registry()),
    accountOf: (accessKeyId) => (accessKeyId.startsWith('KEY') ? '1' : undefined),
  });
});

function claim(address: string, accessKeyId = 'KEY', forwardedFor?: string): Claim {
  return { operation: 'Query', address, accessKeyId, forwardedFor };
}

function fail(times: number, of: (at: number) => Claim): void {
  for (let at = 0; at < times; at++) guard.refused(of(at), 'InvalidSignatureException');
}

const refusal = expect.objectContaining({ name: 'ThrottlingException' });

it('refuses a key from an address that has sent many wrong signatures, for a while', () => {
  const there = claim('203.0.113.7');
  fail(SIGNATURES_WRONG_MAX - 1, () => there);
  guard.admit(there);
  fail(1, () => there);
  expect(() => guard.admit(there)).toThrow(refusal);
  nowMs += 200;
  guard.admit(there);
  fail(2, () => there);
  expect(() => guard.admit(there)).toThrow(refusal);
});

it('lets in the same key from elsewhere, and other keys from there', () => {
  fail(1000, () => claim('203.0.113.7'));
  guard.admit(claim('203.0.113.8'));
  guard.admit(claim('203.0.113.7', 'KEY2'));
});

it('counts keys that do not exist together', () => {
  fail(SIGNATURES_WRONG_MAX, (at) => claim('203.0.113.7', `MADE-UP-${at}`));
  expect(() => guard.admit(claim('203.0.113.7', 'ANOTHER'))).toThrow(refusal);
  guard.admit(claim('203.0.113.7'));
});

it('tells clients behind a proxy apart, but believes no address from outside', () => {
  fail(1000, () => claim('10.0.0.1', 'KEY', '198.51.100.1, 203.0.113.7'));
  expect(() => guard.admit(claim('10.0.0.1', 'KEY', '203.0.113.7'))).toThrow(refusal);
  guard.admit(claim('10.0.0.1', 'KEY', '203.0.113.7, 198.51.100.1'));
  fail(SIGNATURES_WRONG_MAX, (at) => claim('203.0.113.9', 'KEY', `198.51.100.${at}`));
  expect(() => guard.admit(claim('203.0.113.9', 'KEY', '198.51.100.250'))).toThrow(refusal);
});

it('logs the same refusal once a minute, with its number', () => {
  fail(50, () => claim('203.0.113.7'));
  expect(lines).toEqual([
    expect.objectContaining({
      trail: 'refusal',
      operation: 'Query',
      accountId: '1',
      accessKeyId: 'KEY',
      address: '203.0.113.7',
      outcome: 'InvalidSignatureException',
    }),
  ]);
  nowMs += 60_000;
  fail(1, () => claim('203.0.113.7'));
  expect(lines[1]).toMatchObject({ repeated: 49 });
});

it('logs only so many refusals a minute, however different they are', () => {
  fail(10_000, (at) => claim(`2001:db8::${at.toString(16)}`));
  expect(lines).toHaveLength(REFUSALS_LOGGED_MAX);
});
