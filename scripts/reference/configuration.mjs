/** The settings of `tessera serve`. */
import { code, page, sentence, table } from './markdown.mjs';

export function configurationPage(groupedOptions, environmentName, aliases) {
  const names = (name) => `${code(`--${name}`)} ${code(environmentName(name))}`;
  const renamed = groupedOptions
    .filter(({ option }) => aliases.has(option.name))
    .map(({ option }) => [names(aliases.get(option.name)), names(option.name)]);
  const row = ({ option }) => [
    names(option.name),
    accepted(option),
    option.default === '' ? '' : code(String(option.default)),
    sentence(option.description),
  ];
  const groups = [...new Set(groupedOptions.map(({ group }) => group))];
  const tables = groups.flatMap((name) => [
    `## ${name}`,
    table(
      ['flag and variable', 'value', 'default', 'meaning'],
      groupedOptions.filter(({ group }) => group === name).map(row),
    ),
  ]);
  return page({
    title: 'Configuration',
    source: 'src/host/config/options.ts',
    blocks: [
      'Settings of `tessera serve`, and of `npm start --`. A flag overrides its variable, and ' +
        'the variable overrides the default. With an invalid value the server does not start, and ' +
        'prints the accepted values.',
      'A **size** is a number of bytes, with a unit of 1024 (`512M`, `4G`), or a share of the ' +
        "machine's memory (`50%`). A **switch** is on when its flag is given; its variable " +
        'is `true` or `false`.',
      `A **secret** can also be read from a file, whose path is in a separate variable: ${secretFiles(groupedOptions, environmentName)}. ` +
        'A trailing line break in the file is ignored.',
      ...tables,
      '## Former names',
      'These aliases keep working. If both variables of a setting are set, the current one applies.',
      table(['alias', 'current name'], renamed),
    ],
  });
}

function secretFiles(groupedOptions, environmentName) {
  const secrets = groupedOptions.filter(({ option }) => option.secret);
  return secrets.map(({ option: { name } }) => code(`${environmentName(name)}_FILE`)).join(', ');
}

function accepted(option) {
  switch (option.type) {
    case 'text':
    case 'file':
    case 'directory':
    case 'switch':
      return option.type;
    case 'bytes':
      return 'size';
    case 'integer':
      return `${option.min} to ${option.max}`;
    case 'choice':
      return option.choices.map(code).join(', ');
    default:
      throw new Error(`options of type ${option.type} have no description here`);
  }
}
