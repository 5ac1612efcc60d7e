/** Formats the AWS CLI command that is equivalent to submitting a form. */
export function cliText(service: 'write' | 'query', operation: string, input: object): string {
  const flags = Object.entries(input).map(([name, value]) => {
    const text = typeof value === 'string' ? value : JSON.stringify(value);
    return `--${dashed(name)} ${shellWord(text)}`;
  });
  return [`aws timestream-${service} ${dashed(operation)}`, ...flags].join(' \\\n  ');
}

/** Converts `DatabaseName` to `database-name`. */
function dashed(name: string): string {
  return name.replaceAll(/(?<=[a-z])[A-Z]/g, (letter) => `-${letter}`).toLowerCase();
}

function shellWord(text: string): string {
  return /^[\w.:/@%+=,-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}
