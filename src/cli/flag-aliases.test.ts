import { expect, test } from 'vitest';
import { FLAG_ALIASES } from '../host/config/aliases.ts';
import { createProgram } from './program.ts';

function commandOf(name: string) {
  const command = createProgram().commands.find((each) => each.name() === name);
  if (command === undefined) throw new Error(`no command ${name}`);
  return command;
}

function parse(name: string, ...args: string[]) {
  const command = commandOf(name);
  expect(command.parseOptions(args).unknown).toEqual([]);
  return command.opts();
}

test.each([
  ['serve', '--object-files-limit', '--disk-cache-limit', '4G'],
  ['serve', '--fragment-cells', '--fragment-values', '1000'],
  ['serve', '--snapshot-age', '--iceberg-snapshot-ttl', '0'],
  ['import', '--zone', '--timezone', 'Europe/Berlin'],
  ['import', '--clock-format', '--time-of-day-format', 'hhmm'],
])('%s accepts %s as an alias of %s', (command, alias, flag, value) => {
  const expected = parse(command, flag, value);
  expect(Object.values(expected)).toContain(value);
  expect(parse(command, alias, value)).toEqual(expected);
  expect(parse(command, `${alias}=${value}`)).toEqual(expected);
});

test('--zone of serve is still the availability zone', () => {
  expect(parse('serve', '--zone', 'a')).toEqual({ zone: 'a' });
});

test('--help lists each renamed flag by its current name, and mentions the alias', () => {
  const help = ['serve', 'import'].map((name) => commandOf(name).helpInformation()).join('');
  for (const [name, alias] of FLAG_ALIASES) {
    expect(help).toContain(`\n  --${name} <`);
    expect(help).toContain(` --${alias},`);
  }
});
