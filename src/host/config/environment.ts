/**
 * Reads the `TESSERA_…` environment variables, and finds misspelt settings and variables
 * that belong to other programs.
 */
import { FLAG_ALIASES } from './aliases.ts';
import {
  environmentName,
  fileEnvironmentName,
  OPTIONS,
  type Option,
  type OptionName,
} from './options.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

const PREFIX = 'TESSERA_';
/** The variable from which `tessera backup rekey` reads the new passphrase. */
export const NEW_BACKUP_KEY = 'TESSERA_BACKUP_NEW_KEY';

/**
 * Kubernetes and Docker describe services named `tessera…` to each container in such variables, for
 * example `TESSERA_PORT=tcp://10.0.0.7:8453` and `TESSERA_SERVICE_HOST=10.0.0.7`.
 */
const SERVICE_NAME = /_SERVICE_(HOST|PORT)|_PORT_\d+_(TCP|UDP)/;
const SERVICE_VALUE = /^(tcp|udp):\/\//;

/** Undefined when the setting is not given. Its current name takes precedence over its alias. */
export function settingIn(environment: Environment, option: OptionName): string | undefined {
  return variablesOf(option)
    .map((name) => environment[name])
    .find((value) => value !== undefined && !SERVICE_VALUE.test(value));
}

/** The environment variable of a setting, followed by that of its alias if it has one. */
function variablesOf(option: OptionName): readonly string[] {
  const alias = FLAG_ALIASES.get(option);
  return (alias === undefined ? [option] : [option, alias]).map(environmentName);
}

/** Returns a warning for each variable that looks like a setting but is not one. */
export function unknownSettings(environment: Environment): readonly string[] {
  const settings = [
    NEW_BACKUP_KEY,
    `${NEW_BACKUP_KEY}_FILE`,
    ...OPTIONS.flatMap(({ name }) => variablesOf(name)),
    ...OPTIONS.filter((option: Option) => option.secret).map(({ name }) =>
      fileEnvironmentName(name),
    ),
  ];
  return Object.entries(environment)
    .filter(([name, value = '']) => name.startsWith(PREFIX) && !SERVICE_VALUE.test(value))
    .filter(([name]) => !SERVICE_NAME.test(name) && !settings.includes(name))
    .map(([name]) => `${name} is not a setting and has no effect${suggestion(name, settings)}`);
}

/** Returns a warning for each deprecated setting that is set. */
export function retiredSettings(
  flags: Readonly<Partial<Record<OptionName, string | boolean>>>,
  environment: Environment,
): readonly string[] {
  return OPTIONS.filter((option: Option) => option.isRetired)
    .filter(({ name }) => (flags[name] ?? settingIn(environment, name)) !== undefined)
    .map(({ name }) => `the setting ${name} has no effect any more; remove it`);
}

function suggestion(name: string, settings: readonly string[]): string {
  const [nearest] = settings
    .map((setting) => ({ setting, edits: editsBetween(name, setting) }))
    .sort((a, b) => a.edits - b.edits);
  const isNear = nearest !== undefined && nearest.edits * 2 <= name.length - PREFIX.length;
  return isNear ? `; did you mean ${nearest.setting}?` : '';
}

/** Number of letters to insert, delete or replace (Levenshtein distance). */
function editsBetween(from: string, to: string): number {
  let row = Array.from({ length: to.length + 1 }, (_, at) => at);
  for (const letter of from) {
    const next = [(row[0] ?? 0) + 1];
    for (let at = 1; at <= to.length; at++) {
      const changed = (row[at - 1] ?? 0) + (letter === to[at - 1] ? 0 : 1);
      next.push(Math.min(changed, (row[at] ?? 0) + 1, (next[at - 1] ?? 0) + 1));
    }
    row = next;
  }
  return row[to.length] ?? 0;
}
