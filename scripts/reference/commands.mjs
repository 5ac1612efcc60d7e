/** The command-line reference, generated from the command table that `--help` also uses. */
import { code, kebab, page, sentence, table } from './markdown.mjs';

/** `valueText` formats the description of a flag or argument as `--help` does. */
export function commandsPage(program, valueText) {
  const commands = program.commands.flatMap((command) => withSubcommands(command, 'tessera'));
  return page({
    title: 'Command-line interface',
    source: 'src/cli/program.ts',
    blocks: [
      'In a clone of the repository, run each command as `npx tessera …`. Add `--help` to any ' +
        'command for examples. Commands that talk to a server find its address and access key in ' +
        'its data directory (`--data`), or take `--endpoint` and the AWS environment variables.',
      table(
        ['command', 'purpose'],
        commands.map(({ name, command }) => [
          `[${code(name)}](#${kebab(name)})`,
          sentence(command.description()),
        ]),
      ),
      ...commands.flatMap((each) => sectionOf(each, valueText)),
    ],
  });
}

function withSubcommands(command, parent) {
  const name = `${parent} ${command.name()}`;
  const below = command.commands.flatMap((each) => withSubcommands(each, name));
  return [{ name, command }, ...below];
}

function sectionOf({ name, command }, valueText) {
  const head = [`## ${name}`, code(`${name} ${command.usage()}`), sentence(command.description())];
  if (name === 'tessera serve') return [...head, 'Its flags are the [settings](configuration.md).'];
  const rows = [
    ...command.registeredArguments
      .filter(({ description }) => description !== '')
      .map((argument) => [code(argument.name()), valueText(argument)]),
    ...command.options
      .filter(({ hidden }) => !hidden)
      .map((option) => [code(option.flags), valueText(option)]),
  ];
  return rows.length === 0 ? head : [...head, table(['option', 'description'], rows)];
}
