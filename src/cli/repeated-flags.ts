/**
 * Keeps a repeated flag from silently cancelling its earlier value. A flag that takes a list
 * accumulates: `--missing MM --missing -1` means `--missing MM,-1`. Any other flag takes its
 * last value, which scripts rely on to override their defaults, and the command says so.
 */
import type { Command } from 'commander';

/** The placeholders of the flags whose value is a list with commas. */
const LIST = /<(?:names|texts|columns|ids)>$/;

/** Applies the rule to all flags of a command and of its subcommands. */
export function checkRepeatedFlags(command: Command): void {
  const given = new Map<string, unknown>();
  // commander itself collects the values of a variadic flag.
  for (const option of command.options.filter(({ variadic }) => !variadic)) {
    const key = option.attributeName();
    // The listener of commander has run before this one, and has stored the new value.
    command.on(`option:${option.name()}`, () => {
      const [earlier, value] = [given.get(key), command.getOptionValue(key)];
      if (earlier !== undefined && earlier !== value) {
        // The values are not shown, because they may be secrets.
        const warning = `tessera: ${option.long} is given more than once; its last value counts\n`;
        if (LIST.test(option.flags))
          command.setOptionValueWithSource(key, `${earlier},${value}`, 'cli');
        // A server's standard error is its log, which programs read.
        else if (command.name() !== 'serve') command.configureOutput().writeErr?.(warning);
      }
      given.set(key, command.getOptionValue(key));
    });
  }
  for (const subcommand of command.commands) checkRepeatedFlags(subcommand);
}
