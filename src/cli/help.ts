/** Helpers for the `--help` output of all commands. */
import { type Argument, Option } from 'commander';
import { OWN_COMMAND } from '../host/own-command.ts';

/**
 * Formats the examples at the top of a command's help, using the name the program was invoked by.
 */
export function examples(...lines: readonly string[]): string {
  const typed = lines.map((line) => line.replace(/(?<=^|\$\()tessera\b/, OWN_COMMAND));
  return `Examples:\n${typed.map((line) => `  ${line}\n`).join('')}`;
}

/** A flag that takes one of some values. */
export function choice(flags: string, text: string, choices: readonly string[]): Option {
  return new Option(flags, text).choices(choices);
}

/** The help text of a flag or argument: `file format [csv | json] [default: csv]`. */
export function valueText(value: Option | Argument): string {
  const { description, argChoices, defaultValue, defaultValueDescription } = value;
  const standard = defaultValueDescription ?? defaultValue;
  return [
    description,
    ...(argChoices === undefined ? [] : [`[${argChoices.join(' | ')}]`]),
    ...(standard === undefined ? [] : [`[default: ${standard}]`]),
  ].join(' ');
}
