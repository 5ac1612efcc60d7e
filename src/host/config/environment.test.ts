import { expect, test } from 'vitest';
import { retiredSettings, settingIn, unknownSettings } from './environment.ts';

test.each([
  ['TESSERA_PROT', 'TESSERA_PORT'],
  ['TESSERA_DATA_DIR', 'TESSERA_DATA'],
  ['TESSERA_INMEMORY', 'TESSERA_IN_MEMORY'],
  ['TESSERA_LOGLEVEL', 'TESSERA_LOG_LEVEL'],
])('%s is reported as unknown, with the suggestion %s', (name, nearest) => {
  expect(unknownSettings({ [name]: 'x' })).toEqual([
    `${name} is not a setting and has no effect; did you mean ${nearest}?`,
  ]);
});

test('a variable unlike any setting is reported without a suggestion, and others are ignored', () => {
  const environment = { TESSERA_FAVOURITE_COLOUR: 'red', TESSERA_PORT: '1', HOME: '/root' };
  expect(unknownSettings(environment)).toEqual([
    'TESSERA_FAVOURITE_COLOUR is not a setting and has no effect',
  ]);
});

test('a secret may be in a file, other settings may not', () => {
  expect(unknownSettings({ TESSERA_S3_SECRET_KEY_FILE: 'x' })).toEqual([]);
  expect(unknownSettings({ TESSERA_PORT_FILE: 'x' })).toHaveLength(1);
});

test('Kubernetes service variables for a service named tessera are ignored', () => {
  const environment = {
    TESSERA_PORT: 'tcp://10.0.0.7:8453',
    TESSERA_PORT_8453_TCP_ADDR: '10.0.0.7',
    TESSERA_SERVICE_HOST: '10.0.0.7',
    TESSERA_SERVICE_PORT: '8453',
  };
  expect(unknownSettings(environment)).toEqual([]);
  expect(settingIn(environment, 'port')).toBeUndefined();
});

test('a retired setting causes a warning, as a flag or as a variable', () => {
  const warnings = ['the setting query-parts has no effect any more; remove it'];
  expect(retiredSettings({ 'query-parts': '4' }, {})).toEqual(warnings);
  expect(retiredSettings({}, { TESSERA_QUERY_PARTS: '4' })).toEqual(warnings);
  expect(retiredSettings({ 'query-workers': '2' }, { TESSERA_PORT: '1' })).toEqual([]);
});

test('the variable of an alias sets the renamed setting, unless the current one is set', () => {
  const alias = { TESSERA_OBJECT_FILES_LIMIT: '4G' };
  expect(unknownSettings(alias)).toEqual([]);
  expect(settingIn(alias, 'disk-cache-limit')).toBe('4G');
  expect(settingIn({ ...alias, TESSERA_DISK_CACHE_LIMIT: '8G' }, 'disk-cache-limit')).toBe('8G');
});
