/** Helpers for the `--help` output of all commands. */
import { type Argument, Option } from 'commander';
import { FLAG_ALIASES } from '../host/config/aliases.ts';
import { OWN_COMMAND } from '../host/process/own-command.ts';

/**
 * Formats the examples at the top of a command's help, using the name the program was invoked by.
 */
export function examples(...lines: readonly string[]): string {
  const typed = lines.map((line) => line.replace(/(?<=^|\$\()tessera\b/, OWN_COMMAND));
  return `Examples:\n${typed.map((line) => `  ${line}\n`).join('')}`;
}

/** A flag that takes one of a fixed set of values. */
export function choice(flags: string, text: string, choices: readonly string[]): Option {
  return new Option(flags, text).choices(choices);
}

/** Declares a flag such as `--timezone <name>`, which also accepts its alias if it has one. */
export function aliasedFlag(flags: string, text: string): Option {
  const flag = new Option(flags, text);
  const alias = FLAG_ALIASES.get(flag.name());
  if (alias === undefined) return flag;
  // commander accepts a second long name in the role of the short one.
  flag.short = `--${alias}`;
  flag.description = `${text} [formerly ${flag.short}, which still works]`;
  return flag;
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
