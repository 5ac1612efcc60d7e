import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { type ConfigSources, readConfig } from './config.ts';
import { ConfigError } from './config-error.ts';
import { memoryWarning } from './memory-plan.ts';

const MB = 2 ** 20;

const read = (sources: Partial<ConfigSources>) =>
  readConfig({ flags: {}, environment: {}, machineBytes: 4096 * MB, terminal: false, ...sources });

describe('readConfig()', () => {
  test('defaults to durable storage and loopback port 8453', () => {
    expect(read({})).toMatchObject({
      port: 8453,
      host: '127.0.0.1',
      dataDir: './tessera-data',
      inMemory: false,
      auth: 'sigv4',
      memoryStoreBytesMax: ((4096 - 448) * MB) / 2,
    });
  });

  test('prefers a flag to the environment, and the environment to the default', () => {
    const environment = { TESSERA_PORT: '9000', TESSERA_IN_MEMORY: 'true' };
    expect(read({ environment })).toMatchObject({ port: 9000, inMemory: true });
    expect(read({ environment, flags: { port: '9001' } }).port).toBe(9001);
  });

  test('rejects auth none on a non-loopback address', () => {
    expect(() => read({ flags: { auth: 'none', host: '0.0.0.0' } })).toThrow(/loopback/);
    expect(read({ flags: { auth: 'none', host: '::1' } }).auth).toBe('none');
  });

  test('accepts auth none on any address with published-on-loopback', () => {
    const environment = { TESSERA_AUTH: 'none', TESSERA_HOST: '0.0.0.0' };
    expect(() => read({ environment })).toThrow(/TESSERA_PUBLISHED_ON_LOOPBACK=true$/);
    const confirmed = { ...environment, TESSERA_PUBLISHED_ON_LOOPBACK: 'true' };
    expect(read({ environment: confirmed })).toMatchObject({ auth: 'none', host: '0.0.0.0' });
  });

  test.each([
    ['port', '65536'],
    ['port', '80a'],
    ['auth', 'basic'],
    ['account-id', '12'],
    ['memory-store-limit', '0'],
    ['memory-store-limit', '0%'],
    ['memory-store-limit', 'much'],
    ['in-memory', 'perhaps'],
  ] as const)('rejects %s = %s, naming both', (name, value) => {
    expect(() => read({ flags: { [name]: value } })).toThrow(ConfigError);
    expect(() => read({ flags: { [name]: value } })).toThrow(`${name} is '${value}'`);
  });

  test('parses NATS servers with and without TLS, and keeps credentials out of messages', () => {
    const natsOf = (nats: string, more = {}) =>
      read({ flags: { nats, role: 'gateway' }, environment: more }).cluster?.nats;
    const monitors = ['a:8222', 'b:8222'];
    const plain = { servers: ['a:4222', 'b:4222'], monitors, needsTls: false, login: {} };
    expect(natsOf('a:4222,nats://b:4222')).toEqual(plain);
    const password = { TESSERA_NATS_PASSWORD: 'horse' };
    const secure = { ...plain, needsTls: true, login: { token: 'horse' } };
    expect(natsOf('tls://a:4222,b:4222', password)).toEqual(secure);
    const both = { ...password, TESSERA_NATS_USER: 'tessera' };
    const login = { user: 'tessera', pass: 'horse' };
    expect(natsOf('TLS://a:4222, b:4222', both)).toEqual({ ...secure, login });
    expect(() => natsOf('http://a:4222')).toThrow("nats has 'http://a:4222'; expected host:port");
    expect(() => natsOf('a', { TESSERA_NATS_USER: 'x' })).toThrow(
      'without nats-password; give both',
    );
    expect(() => natsOf('', password)).toThrow(
      /^nats-user or nats-password is given without nats$/,
    );
    expect(natsOf('tls://tessera:h%40rse@a:4222,b:4222')).toEqual({
      ...secure,
      login: { user: 'tessera', pass: 'h@rse' },
    });
    expect(natsOf('nats://horse@a:4222,b:4222')).toEqual({ ...plain, login: { token: 'horse' } });
    expect(() => natsOf('tls://tessera:horse@:x')).toThrow(/^(?!.*horse)nats has/);
    expect(natsOf('a:4222,a:4223')?.monitors).toEqual(['a:8222']);
    const own = (text: string) => ({ TESSERA_NATS_MONITORS: text });
    expect(natsOf('a:4222', own('x:1, y:2'))?.monitors).toEqual(['x:1', 'y:2']);
    expect(() => natsOf('a', own('http://x:1'))).toThrow(
      "nats-monitors has 'http://x:1'; expected host:port",
    );
  });

  test('sends no notifications by default, and uses AWS credentials only for Amazon SNS', () => {
    expect(read({}).notifications).toEqual({
      sns: undefined,
      webhook: undefined,
      destinations: [],
    });
    expect(read({ flags: { 'sns-endpoint': 'aws' } }).notifications.sns).toEqual({});
    const keys = { 'sns-access-key': 'A', 'sns-secret-key': 'S' };
    const own = { 'sns-endpoint': 'http://127.0.0.1:4566' };
    expect(read({ flags: { ...own, ...keys } }).notifications.sns).toMatchObject({
      endpoint: 'http://127.0.0.1:4566',
    });
    expect(() => read({ flags: own })).toThrow(/needs sns-access-key and sns-secret-key$/);
    expect(() => read({ flags: keys })).toThrow(/without sns-endpoint$/);
  });

  test.each([
    [{ 'notify-webhook': 'file:///etc/passwd' }, /not a URL that begins with http/],
    [{ 'notify-webhook': 'example.com/secret' }, /^(?!.*example.com.secret)/],
    [{ 'notify-webhook': 'http://a', 'notify-webhook-key': 'short' }, /^(?!.*short).*24 to 64/],
    [{ 'notify-webhook-key': 'whsec_' }, /without notify-webhook$/],
    [{ 'sns-endpoint': 'ftp://a' }, /^sns-endpoint is 'ftp:..a'; expected aws/],
  ])('rejects notifications to %j', (flags, reason) => {
    expect(() => read({ flags })).toThrow(reason);
  });

  test.each([
    [{ cell: 'cell1' }, /^cell is 'cell1'; it is one of a cells-file, which is not given/],
    [{ cells: '2', auth: 'none' }, /^cells is '2'; that needs auth sigv4/],
    [{ 'cells-file': 'f', 'public-url': 'http://a' }, /^cells-file is 'f'; .* public-url$/],
    [{ cells: '2', 'cells-file': 'f' }, /^cells is '2'; these cells keep their own files/],
    [{ cells: '2', 'credentials-file': 'f' }, /^cells is '2'; these cells keep their own files/],
    [{ cells: '2', 'ready-file': 'f' }, /^cells is '2'; there is no ready-file/],
    [{ cells: '2', 'access-key': 'a', 'secret-key': 'b' }, /^cells is '2'; .* not access-key$/],
    [{ 'credentials-file': 'f', 'access-key': 'a', 'secret-key': 'b' }, /^access-key .* one of/],
    [{ cells: '2', host: '0.0.0.0' }, /^cells is '2'; .* and host is '0\.0\.0\.0'/],
    [{ backup: 'b', 'in-memory': 'true' }, /^backup is given with in-memory/],
    [{ backup: 'b', cells: '2' }, /^backup is given and cells is '2'/],
    [{ backup: 'b', nats: 'n:1', zone: 'a', bucket: 'c' }, /share one target in a store: s3:/],
    [{ backup: 's3://bucket' }, /expected a directory, or s3:\/\/bucket\/prefix/],
    [{ backup: 'data/b', data: 'data' }, /overlap; choose a separate directory/],
    [{ backup: 'b', 'backup-keep': '3w' }, /^backup-keep is '3w'; expected hours or days/],
    [{ backup: 'b', 'backup-key': 'short' }, /^backup-key has fewer than 16 characters$/],
    [{ 'tls-cert': 'c' }, 'tls-cert is given without tls-key; give both'],
    [{ 'tls-key': 'k' }, 'tls-key is given without tls-cert; give both'],
    [{ 'tls-cert': 'c', 'tls-key': 'k', 'public-url': 'http://a' }, /^public-url .* https:\/\/$/],
  ])('rejects the incompatible settings %j', (flags, message) => {
    expect(() => read({ flags })).toThrow(ConfigError);
    expect(() => read({ flags })).toThrow(message);
  });

  test('accepts a cell with a cells file, or a cells file alone for discovery', () => {
    const ofFile = { 'cells-file': 'cells.json', host: '0.0.0.0', 'credentials-file': 'keys.json' };
    expect(read({ flags: { ...ofFile, cell: 'cell1' } }).cell).toBe('cell1');
    expect(read({ flags: ofFile }).cell).toBeUndefined();
  });

  test('parses sizes with units, and as a percentage of the memory left after overhead', () => {
    expect(read({ flags: { 'memory-store-limit': '2G' } }).memoryStoreBytesMax).toBe(2 ** 31);
    const flags = { 'memory-limit': '1472M', 'memory-store-limit': '25%' };
    expect(read({ flags }).memoryStoreBytesMax).toBe(256 * MB);
  });

  test('lets the object cache use free memory unless it has an explicit limit', () => {
    const tenth = Math.floor(((4096 - 448) * MB) / 10);
    expect(read({})).toMatchObject({ objectCacheBytesMax: tenth, objectCacheGrows: true });
    const fixed = read({ flags: { 'object-cache-limit': '1G' } });
    expect(fixed).toMatchObject({ objectCacheBytesMax: 1024 * MB, objectCacheGrows: false });
  });
});

describe('buckets for other accounts', () => {
  const store = { 's3-endpoint': 'http://127.0.0.1:9000' };

  test('are read as pairs', () => {
    const flags = { ...store, 'account-buckets': '123456789012:plant-files, 210987654321:b-*,' };
    expect(read({ flags }).accountBuckets).toEqual([
      { accountId: '123456789012', bucket: 'plant-files' },
      { accountId: '210987654321', bucket: 'b-*' },
    ]);
    expect(read({}).accountBuckets).toEqual([]);
  });

  test.each(['plant', '1234:plant', '123456789012', '123456789012:', '123456789012:a*b'])(
    'are rejected if an entry is not a pair: %s',
    (part) => {
      const flags = { ...store, 'account-buckets': `123456789012:a,${part}` };
      expect(() => read({ flags })).toThrow(`account-buckets has '${part}'; expected 12 digits`);
    },
  );

  test('need a store', () => {
    const flags = { 'account-buckets': '123456789012:*' };
    expect(() => read({ flags })).toThrow('which needs s3-endpoint or nats');
  });
});

describe('the memory of the process', () => {
  test.each([768, 1024, 2048, 24_576, 262_144])('is not overcommitted with %d MB', (all) => {
    const config = read({ machineBytes: all * MB });
    expect(memoryWarning(config)).toBeUndefined();
  });

  test('is too small for a server below half a gigabyte, and enough for a gateway', () => {
    const machineBytes = 128 * MB;
    expect(() => read({ machineBytes })).toThrow(
      'memory-limit is 128 MB, of what this machine or container has; a server needs at least 512 MB',
    );
    expect(() => read({ machineBytes: 1024 * MB, flags: { cells: '3' } })).toThrow(
      '3 cells need at least 1536 MB',
    );
    const flags = { role: 'gateway', nats: '127.0.0.1:4222' };
    expect(read({ machineBytes, flags }).cluster?.role).toBe('gateway');
  });

  test('causes a warning if a server can start but may be killed', () => {
    expect(memoryWarning(read({ machineBytes: 512 * MB }))).toMatch(/ add up to 556 MB /);
  });

  test('causes a warning if the limits in bytes exceed it', () => {
    const flags = { 'memory-store-limit': '1G' };
    expect(memoryWarning(read({ machineBytes: 1024 * MB, flags }))).toMatch(
      /^the memory limits add up to 1\d{3} MB .* memory-limit is 1024 MB/,
    );
  });
});

describe('the access key', () => {
  const directory = mkdtempSync(join(tmpdir(), 'tessera-config-'));
  afterAll(() => rmSync(directory, { recursive: true }));
  const fileOf = (text: string): string => {
    const file = join(directory, `secret-${text.length}`);
    writeFileSync(file, text);
    return file;
  };

  test('is taken from the environment, and from files without their last line break', () => {
    const accessKey = { accessKeyId: 'ci', secretAccessKey: 'a+b/c=' };
    const id = { TESSERA_ACCESS_KEY: 'ci' };
    expect(read({}).accessKey).toBeUndefined();
    expect(read({ environment: { ...id, TESSERA_SECRET_KEY: 'a+b/c=' } })).toMatchObject({
      accessKey,
    });
    for (const text of ['a+b/c=', 'a+b/c=\n', 'a+b/c=\r\n']) {
      const environment = { ...id, TESSERA_SECRET_KEY: '', TESSERA_SECRET_KEY_FILE: fileOf(text) };
      expect(read({ environment })).toMatchObject({ accessKey });
    }
  });

  test.each([
    [{ TESSERA_ACCESS_KEY: 'a' }, 'access-key is given without secret-key; give both'],
    [{ TESSERA_SECRET_KEY: 'b' }, 'secret-key is given without access-key; give both'],
    [
      { TESSERA_ACCESS_KEY: 'a/b', TESSERA_SECRET_KEY: 'b' },
      /^access-key has characters other than/,
    ],
    [
      { TESSERA_ACCESS_KEY: 'a', TESSERA_SECRET_KEY: 'b\nc' },
      /^secret-key has characters other than/,
    ],
    [{ TESSERA_SECRET_KEY: 'b', TESSERA_SECRET_KEY_FILE: 'f' }, /are both set; set one of them$/],
    [
      { TESSERA_SECRET_KEY_FILE: '/no/file' },
      /^TESSERA_SECRET_KEY_FILE is '\/no\/file'; .*\(ENOENT\)$/,
    ],
    [{ TESSERA_SECRET_KEY_FILE: fileOf('\n') }, /that file is empty$/],
  ])('is rejected in one sentence if it is invalid or incomplete: %j', (environment, message) => {
    expect(() => read({ environment })).toThrow(ConfigError);
    expect(() => read({ environment })).toThrow(message);
  });
});
