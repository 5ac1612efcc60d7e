/** Builds the `tessera serve` flags from the option table, for all commands that accept them. */
import type { Option as Flag } from 'commander';
import { environmentName, type Option } from '../host/config/options.ts';
import { aliasedFlag } from './help.ts';

/**
 * The default is only displayed here. Precedence is flag, then environment variable, then default.
 */
export function flagOf(option: Option): Flag {
  const takes = option.type === 'switch' ? '' : ` <${option.type}>`;
  const environment = environmentName(option.name);
  const text = `${option.description} [env: ${environment}]`;
  const flag = aliasedFlag(`--${option.name}${takes}`, text);
  if (option.type !== 'switch' && option.default !== '')
    flag.default(undefined, `${option.default}`);
  return option.type === 'choice' ? flag.choices(option.choices) : flag;
}

/** Names the flags as they are written in the option table. commander uses camel case. */
export function flagsByName(
  flags: Record<string, string | boolean>,
): Record<string, string | boolean> {
  const dashed = (name: string) => name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
  return Object.fromEntries(Object.entries(flags).map(([name, value]) => [dashed(name), value]));
}
