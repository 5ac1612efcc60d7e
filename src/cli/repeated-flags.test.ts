import type { Command } from 'commander';
import { expect, test } from 'vitest';
import { createProgram } from './program.ts';

/** Returns the command and all its subcommands, each of which throws instead of exiting. */
function commandsOf(command: Command): readonly Command[] {
  command.exitOverride().configureOutput({ outputError: () => {} });
  return [command, ...command.commands.flatMap(commandsOf)];
}

function parsed(name: string, ...args: string[]) {
  const command = commandsOf(createProgram()).find((each) => each.name() === name)!;
  command.parseOptions(args);
  return command.opts();
}

test('every flag of every command accumulates or refuses a second value', () => {
  const outcomes = { accumulated: 0, refused: 0 };
  for (const command of commandsOf(createProgram())) {
    for (const option of command.options.filter((each) => each.required || each.optional)) {
      const [first, second] = option.argChoices ?? ['first', 'second'];
      const where = `${command.name()} ${option.long}`;
      try {
        command.parseOptions([`${option.long}=${first}`, `${option.long}=${second}`]);
      } catch (error) {
        expect((error as Error).message, where).toContain(`${option.long} can be given only once`);
        outcomes.refused++;
        continue;
      }
      expect(String(command.opts()[option.attributeName()]), where).toBe(`${first},${second}`);
      outcomes.accumulated++;
    }
  }
  expect(outcomes.accumulated).toBeGreaterThan(8);
  expect(outcomes.refused).toBeGreaterThan(100);
});

test('lists are joined, and the same value may be repeated', () => {
  const missing = ['--missing', 'MM', '--missing=-1,9999', '--missing', 'x'];
  expect(parsed('import', ...missing, '--table', 'a', '--table', 'a')).toMatchObject({
    missing: 'MM,-1,9999,x',
    table: 'a',
  });
});

test('an alias and a negation count as the same flag', () => {
  expect(() => parsed('import', '--zone', 'UTC', '--timezone', 'CET')).toThrow('only once');
  expect(() => parsed('demo', '--live', '--no-live')).toThrow('only once');
});
