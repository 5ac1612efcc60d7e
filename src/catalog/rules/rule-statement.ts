/**
 * Writes the statement that creates a rule. SHOW ALERTS shows it, and the import of Prometheus's
 * rule files sends it. query/analyse/statements/rules.ts reads it.
 */
import { quotedName, quotedText } from '../../base/text/sql-quotes.ts';
import type { RuleDefinition, Templates } from './rule.ts';

const UNITS = [
  ['d', 86_400_000],
  ['h', 3_600_000],
  ['m', 60_000],
  ['s', 1000],
] as const;

/** Returns an interval literal in the largest unit that divides it, such as `90s`. */
export function intervalText(ms: number): string {
  const [unit, unitMs] = UNITS.find(([, each]) => ms % each === 0) ?? ['ms', 1];
  return `${ms / unitMs}${unit}`;
}

export function ruleStatement(database: string, name: string, rule: RuleDefinition): string {
  const { kind, everyMs, forMs, keepFiringMs, sql } = rule;
  const what = kind === 'alert' ? 'ALERT' : 'RECORDING RULE';
  const properties = propertiesOf(rule);
  return [
    `CREATE OR REPLACE ${what} ${quotedName(database)}.${quotedName(name)}`,
    ` EVERY ${intervalText(everyMs)}`,
    forMs > 0 ? ` FOR ${intervalText(forMs)}` : '',
    keepFiringMs > 0 ? ` KEEP FIRING FOR ${intervalText(keepFiringMs)}` : '',
    properties.length > 0 ? `\nWITH (${properties.join(',\n  ')})` : '',
    `\nAS ${sql}`,
  ].join('');
}

function propertiesOf(rule: RuleDefinition): readonly string[] {
  const { title, group, notify, rowsMax, promql } = rule;
  return [
    ...templateProperties(rule.labels, 'labels', { name: 'severity', property: 'severity' }),
    ...templateProperties(rule.annotations, 'annotations', {
      name: 'summary',
      property: 'message',
    }),
    notify && `notify = ARRAY[${notify.map(quotedText).join(', ')}]`,
    rowsMax && `row_limit = ${rowsMax}`,
    promql?.offsetMs && `query_offset = ${intervalText(promql.offsetMs)}`,
    title && `rule_name = ${quotedText(title)}`,
    group && `rule_file = ${quotedText(group.file)}`,
    group && `rule_group = ${quotedText(group.name)}`,
    group && `rule_position = ${group.position}`,
  ].filter((property) => typeof property === 'string' && property !== '') as readonly string[];
}

/** One of the templates has a property of its own, and the others share a JSON object. */
function templateProperties(
  templates: Templates,
  shared: string,
  own: { readonly name: string; readonly property: string },
): readonly string[] {
  const others = templates.filter(([name]) => name !== own.name);
  const single = templates.find(([name]) => name === own.name)?.[1];
  return [
    single === undefined ? [] : `${own.property} = ${quotedText(single)}`,
    others.length === 0
      ? []
      : `${shared} = ${quotedText(JSON.stringify(Object.fromEntries(others)))}`,
  ].flat();
}
