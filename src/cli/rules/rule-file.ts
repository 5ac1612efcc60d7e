/**
 * Reads a rule file of Prometheus or vmalert, or a PrometheusRule resource of Kubernetes. A rule
 * that uses anything whose meaning would be lost is returned with the reason instead of a
 * definition. The server checks the expressions and templates.
 */
import { parseAllDocuments } from 'yaml';
import { quotedName, quotedText } from '../../base/text/sql-quotes.ts';
import type { RuleDefinition, TableName, Templates } from '../../catalog/api.ts';
import { parseDuration } from '../../promql/api.ts';

export interface RuleFileOptions {
  /** The path by which the server remembers the file. */
  readonly file: string;
  /** The table that the expressions read. */
  readonly source: TableName;
  /** The interval of the groups that have none. */
  readonly everyMs: number;
  readonly notify: readonly string[] | undefined;
}

export interface FileRule {
  /** `GROUP/TITLE`, which other rules may have too. */
  readonly name: string;
  /** The definition, or the reason why the rule cannot be imported. */
  readonly rule: RuleDefinition | string;
  /** What has no effect here, but does not change when the rule fires or what it records. */
  readonly notes: readonly string[];
}

/** The file as a whole cannot be read. */
export class RuleFileError extends Error {}

/** One rule or group cannot be imported. */
class Unsupported extends Error {}

type Mapping = Readonly<Record<string, unknown>>;

const GROUP_KEYS = [
  'name',
  'interval',
  'limit',
  'query_offset',
  'eval_delay',
  'labels',
  'type',
  'rules',
];
const RECORDING_KEYS = ['record', 'expr', 'labels'];
const ALERT_KEYS = ['alert', 'expr', 'for', 'keep_firing_for', 'labels', 'annotations'];
/** Settings of vmalert and Thanos that only tune their own work. */
const TUNING_KEYS = ['concurrency', 'debug', 'update_entries_limit', 'partial_response_strategy'];

/** Throws RuleFileError. */
export function readRuleFile(bytes: Uint8Array, options: RuleFileOptions): readonly FileRule[] {
  // With this schema every scalar is a string as it was written, like `1.10` or `no`.
  const documents = parseAllDocuments(decoded(bytes), { schema: 'failsafe', merge: true });
  const groups = documents.flatMap((document) => {
    const [error] = document.errors;
    if (error) throw new RuleFileError(`it is not valid YAML: ${error.message.split('\n')[0]}`);
    const root: unknown = document.toJS();
    if (!root) return [];
    const spec = isMapping(root) && isMapping(root['spec']) ? root['spec'] : root;
    const listed = isMapping(spec) ? spec['groups'] : undefined;
    if (Array.isArray(listed)) return listed;
    throw new RuleFileError('it has no list of groups, so it is not a rule file');
  });
  const names = new Set<unknown>();
  return groups.flatMap((group: unknown, at) => {
    if (!isMapping(group) || typeof group['name'] !== 'string' || group['name'] === '')
      throw new RuleFileError(`its group ${at + 1} has no name`);
    const { name, rules } = group;
    if (names.has(name)) throw new RuleFileError(`it has two groups with the name ${name}`);
    names.add(name);
    if (rules && !Array.isArray(rules))
      throw new RuleFileError(`the rules of its group ${name} are not a list`);
    const listed: readonly unknown[] = Array.isArray(rules) ? rules : [];
    return listed.map((rule, position) => fileRule(rule, { group, name, position }, options));
  });
}

function decoded(bytes: Uint8Array): string {
  const mark = Buffer.from(bytes.subarray(0, 2)).toString('hex');
  const encoding = mark === 'fffe' ? 'utf-16le' : mark === 'feff' ? 'utf-16be' : 'utf-8';
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    throw new RuleFileError('it is not encoded as UTF-8');
  }
}

interface Place {
  readonly group: Mapping;
  readonly name: string;
  readonly position: number;
}

function fileRule(entry: unknown, place: Place, options: RuleFileOptions): FileRule {
  const rule = isMapping(entry) ? entry : {};
  const name = `${place.name}/${rule['alert'] || rule['record'] || `rule ${place.position + 1}`}`;
  try {
    const definition = definitionOf(rule, place, options);
    const tuning = TUNING_KEYS.filter((key) => key in rule || key in place.group);
    const templates = [...definition.labels, ...definition.annotations].map(([, text]) => text);
    const external = /\$external(?:Labels|URL)|\.External(?:Labels|URL)|externalURL/.exec(
      templates.join(),
    );
    const notes = [
      ...tuning.map((key) => `${key} has no effect`),
      ...(external ? [`${external[0]} is empty`] : []),
    ];
    return { name, rule: definition, notes };
  } catch (error) {
    if (!(error instanceof Unsupported)) throw error;
    return { name, rule: error.message, notes: [] };
  }
}

function definitionOf(
  rule: Mapping,
  { group, name, position }: Place,
  { file, source, everyMs, notify }: RuleFileOptions,
): RuleDefinition {
  const isAlert = 'alert' in rule;
  const title = textOf(rule, isAlert ? 'alert' : 'record');
  const expression = textOf(rule, 'expr').trim();
  if (title === '' || expression === '')
    throw new Unsupported('a rule needs expr, and alert or record');
  checkKeys(group, GROUP_KEYS, 'a group');
  checkKeys(rule, isAlert ? ALERT_KEYS : RECORDING_KEYS, isAlert ? 'an alert' : 'a recording rule');
  const type = textOf(group, 'type') || 'prometheus';
  if (type !== 'prometheus') throw new Unsupported(`groups of the type ${type} are not supported`);
  if (/\bALERTS_FOR_STATE\b/.test(expression))
    throw new Unsupported('there is no metric ALERTS_FOR_STATE');
  const limit = textOf(group, 'limit');
  if (!/^\d*$/.test(limit)) throw new Unsupported(`the limit ${limit} is not a whole number`);
  const offsetMs = durationMs(group, 'query_offset') || durationMs(group, 'eval_delay');
  const table = `${quotedName(source.database)}.${quotedName(source.table)}`;
  return {
    kind: isAlert ? 'alert' : 'recording',
    everyMs: durationMs(group, 'interval') || everyMs,
    forMs: durationMs(rule, 'for'),
    keepFiringMs: durationMs(rule, 'keep_firing_for'),
    sql: `SELECT * FROM promql(${table}, ${quotedText(expression)})`,
    promql: { ...source, expression, offsetMs },
    labels: [...new Map([...templatesOf(group, 'labels'), ...templatesOf(rule, 'labels')])],
    annotations: templatesOf(rule, 'annotations'),
    notify: isAlert ? notify : undefined,
    rowsMax: Number(limit) || undefined,
    title,
    group: { file, name, position },
  };
}

function checkKeys(mapping: Mapping, known: readonly string[], what: string): void {
  const unknown = Object.keys(mapping).find((key) => ![...known, ...TUNING_KEYS].includes(key));
  if (unknown !== undefined)
    throw new Unsupported(`the field ${unknown} of ${what} is not supported`);
}

/** A missing field is empty. */
function textOf(mapping: Mapping, key: string): string {
  const value = mapping[key] ?? '';
  if (typeof value === 'string') return value;
  throw new Unsupported(`${key} is not a string; a text that begins with { needs quotes`);
}

function durationMs(mapping: Mapping, key: string): number {
  const text = textOf(mapping, key);
  const ms = text === '' || text === '0' ? 0 : parseDuration(text);
  if (ms === undefined)
    throw new Unsupported(`${key} is '${text}', which is not a duration such as 5m`);
  return ms;
}

function templatesOf(mapping: Mapping, key: string): Templates {
  const templates = mapping[key] || {};
  if (!isMapping(templates)) throw new Unsupported(`${key} is not a mapping`);
  return Object.keys(templates).map((name) => [name, textOf(templates, name)]);
}

function isMapping(value: unknown): value is Mapping {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
