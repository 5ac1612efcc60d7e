import type { Command } from 'commander';
import { beforeEach, expect, test } from 'vitest';
import { createProgram } from './program.ts';

let warnings: string[];
beforeEach(() => {
  warnings = [];
});

/** Returns the command and all its subcommands, each of which throws instead of exiting. */
function commandsOf(command: Command): readonly Command[] {
  command.exitOverride().configureOutput({ writeErr: (text) => warnings.push(text) });
  return [command, ...command.commands.flatMap(commandsOf)];
}

function parsed(name: string, ...args: string[]) {
  const command = commandsOf(createProgram()).find((each) => each.name() === name)!;
  command.parseOptions(args);
  return command.opts();
}

test('every flag of every command accumulates, or takes its last value and says so', () => {
  const outcomes = { accumulated: 0, overridden: 0 };
  for (const command of commandsOf(createProgram())) {
    for (const option of command.options.filter((each) => each.required || each.optional)) {
      const [first, second] = option.argChoices ?? ['first', 'second'];
      const where = `${command.name()} ${option.long}`;
      command.parseOptions([`${option.long}=${first}`, `${option.long}=${second}`]);
      const value = String(command.opts()[option.attributeName()]);
      const isOverridden = value === second;
      if (!isOverridden) expect(value, where).toBe(`${first},${second}`);
      expect(warnings.splice(0), where).toEqual(
        isOverridden && command.name() !== 'serve' ? [expect.stringContaining(option.long!)] : [],
      );
      outcomes[isOverridden ? 'overridden' : 'accumulated']++;
    }
  }
  expect(outcomes.accumulated).toBeGreaterThan(8);
  expect(outcomes.overridden).toBeGreaterThan(100);
});

test('lists are joined, and the same value may be repeated', () => {
  const missing = ['--missing', 'MM', '--missing=-1,9999', '--missing', 'x'];
  expect(parsed('import', ...missing, '--table', 'a', '--table', 'a')).toMatchObject({
    missing: 'MM,-1,9999,x',
    table: 'a',
  });
});

test('an alias and a negation count as the same flag', () => {
  parsed('import', '--zone', 'UTC', '--timezone', 'CET');
  expect(parsed('demo', '--live', '--no-live')).toMatchObject({ live: false });
  expect(warnings).toHaveLength(2);
});
