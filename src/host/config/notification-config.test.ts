import { expect, test } from 'vitest';
import { destinationsFor, notificationConfig } from './notification-config.ts';

function destinations(text: string, others: Record<string, string> = {}) {
  const values: Record<string, string> = { 'alert-destinations': text, ...others };
  return notificationConfig((name) => values[name] ?? '').destinations;
}

test('destinations are separated by white space or commas, which a URL may also contain', () => {
  const text =
    'a=http://h/x?y=1,z=2,b=slack:https://h/s, c=alertmanager:http://h:9093/\n d=teams:http://h/t';
  expect(destinations(text).map(({ name, format, address }) => [name, format, address])).toEqual([
    ['a', 'webhook', 'http://h/x?y=1,z=2'],
    ['b', 'slack', 'https://h/s'],
    ['c', 'alertmanager', 'http://h:9093/api/v2/alerts'],
    ['d', 'teams', 'http://h/t'],
  ]);
});

test('an account has the shared destinations, the webhook of scheduled queries, and its own', () => {
  const text = 'all=http://h/ 111111111111/own=http://h/1 222222222222/own=http://h/2';
  const all = destinations(text, { 'notify-webhook': 'http://h/hook' });
  expect(
    destinationsFor(all, '222222222222').map(({ name, address }) => `${name}=${address}`),
  ).toEqual(['all=http://h/', 'own=http://h/2', 'webhook=http://h/hook']);
});

test.each([
  ['https://h/secret', 'entry 1 of alert-destinations is not NAME=TARGET'],
  ['Ops=https://h/secret', 'lower-case letters'],
  ['ops=pager:https://h/secret', 'the alert destination ops is neither'],
  ['ops=arn:aws:sns:us-east-1:000000000000:secret', 'that needs sns-endpoint'],
  ['ops=http://h/secret 111111111111/ops=http://h/', 'has the name ops twice'],
])('%s is refused, without showing the address', (text, message) => {
  expect(() => destinations(text)).toThrow(message);
  expect(() => destinations(text)).not.toThrow('secret');
});
