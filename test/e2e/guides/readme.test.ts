import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { CommandFolder, type StartedServer } from '../../support/clients/command-folder.ts';
import { drawPanel, panelsOf } from '../../support/clients/grafana-panels.ts';
import { clientsOf } from '../../support/servers/tessera.ts';

const ROOT = join(import.meta.dirname, '..', '..', '..');
const README = readFileSync(join(ROOT, 'README.md'), 'utf8');
const ADDRESS = 'http://127.0.0.1:8453';
/** Lines as Telegraf writes them with its default inputs, except for some fields. */
const TELEGRAF_LINES = [
  'cpu,cpu=cpu-total,host=a usage_idle=97.5,usage_user=1.5',
  'mem,host=a used_percent=41.5,total=25276456960i',
  'system,host=a load1=0.25,n_cpus=2i',
  'disk,device=vda1,fstype=ext4,host=a,mode=rw,path=/ used_percent=12.5',
];

let directory: CommandFolder;
let server: StartedServer;

beforeAll(async () => {
  directory = new CommandFolder();
  server = await directory.start(blockUnder('Tessera'));
});

afterAll(() => directory.remove());

/** The first block of code under a heading. */
function blockUnder(heading: string): string {
  const [, after = ''] = README.split(new RegExp(`^#+ ${heading}$`, 'm'));
  const [, code = ''] = /^```\w+\n([\s\S]*?)^```$/m.exec(after) ?? [];
  expect(code, heading).not.toBe('');
  return code;
}

function run(script: string): string {
  const { status, stdout, stderr } = directory.run(script);
  expect(status, `${stdout}\n${stderr}`).toBe(0);
  return stdout;
}

test('importing the example files', () => {
  symlinkSync(join(ROOT, 'examples'), join(directory.path, 'examples'));
  const lines = run(blockUnder('Import CSV files')).trim().split('\n');
  expect(lines.filter((line) => /^(hall|office),.*2026-11-02 /.test(line))).toHaveLength(10);
});

test('Telegraf and Grafana', async () => {
  const config = blockUnder('Connect Telegraf and Grafana')
    .replace(/\$\{AWS_ACCESS_KEY_ID\}/, server.accessKeyId)
    .replace(/\$\{AWS_SECRET_ACCESS_KEY\}/, server.secretAccessKey);
  const setting = (name: string) =>
    new RegExp(`^ *${name} = (?:\\["(.*)"\\]|"(.*)")$`, 'm').exec(config)?.slice(1).find(Boolean);
  expect(setting('urls')).toBe(ADDRESS);
  const access = Buffer.from(`${setting('username')}:${setting('password')}`).toString('base64');
  const send = async (path: string, body: Buffer | string, more = {}) => {
    const headers = { Authorization: `Basic ${access}`, ...more };
    return await fetch(`${server.url}${path}`, { method: 'POST', headers, body });
  };

  const database = setting('database');
  const form = { 'Content-Type': 'application/x-www-form-urlencoded' };
  const create = new URLSearchParams({ q: `CREATE DATABASE "${database}"` });
  expect((await send('/query', `${create}`, form)).status).toBe(200);
  const nowMs = Date.now();
  const lines = [
    ...TELEGRAF_LINES,
    ...TELEGRAF_LINES.map((line) => line.replace('host=a', 'host=b')),
  ]
    .map((line) => `${line} ${nowMs}000000\n`)
    .join('');
  const packed = { 'Content-Encoding': 'gzip' };
  const written = await send(`/write?db=${database}`, gzipSync(lines), packed);
  expect(written.status, await written.text()).toBe(204);

  const { query } = clientsOf(server);
  for (const panel of panelsOf('telegraf')) {
    expect(await drawPanel(query, panel), `${panel.title} has a line for each host`).toBe(2);
  }
});

test('a test suite', () => {
  // `npm install FOLDER` makes such a link.
  mkdirSync(join(directory.path, 'node_modules'));
  symlinkSync(ROOT, join(directory.path, 'node_modules', 'tessera-db'));
  const client = join(ROOT, 'node_modules', '@aws-sdk', 'client-timestream-write', 'dist-cjs');
  const more = `import aws from '${join(client, 'index.js')}';
    const client = new aws.TimestreamWriteClient({});
    console.log((await client.send(new aws.ListDatabasesCommand({}))).Databases);`;
  writeFileSync(join(directory.path, 'suite.mjs'), `${blockUnder('Test against it')}\n${more}`);
  expect(run(`"${process.execPath}" suite.mjs`)).toBe('[]\n');
});
