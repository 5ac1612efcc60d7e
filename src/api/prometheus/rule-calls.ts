/**
 * The calls `rules` and `alerts` of Prometheus's HTTP API. They list all rules of the database that
 * are not paused, including those in SQL. A rule without a group is shown as a group of its own.
 */
import { validation } from '../../base/errors.ts';
import {
  type Alert,
  FAILING,
  groupKeyOf,
  isAboutRule,
  measuresOf,
  messageOf,
  type RuleStatus,
} from '../../jobs/api.ts';
import { entriesOf, parseNumber, sampleText } from '../../promql/api.ts';
import type { Parameters } from './query-parameters.ts';

/** Go's zero time, which Prometheus shows for a rule that it has not evaluated. */
const NEVER = '0001-01-01T00:00:00Z';
const KINDS = new Map([
  ['', undefined],
  ['alert', 'alert'],
  ['record', 'recording'],
]);

export function alertsData(statuses: readonly RuleStatus[]) {
  return { alerts: statuses.flatMap(({ alerts }) => alerts.map(alertJson)) };
}

export function rulesData(statuses: readonly RuleStatus[], parameters: Parameters) {
  const type = parameters.text('type').toLowerCase();
  if (!KINDS.has(type)) throw validation(`invalid parameter "type": not supported value "${type}"`);
  const passes = (parameter: string, value: string) =>
    parameters.list(parameter).length === 0 || parameters.list(parameter).includes(value);
  const groups = new Map<string, RuleStatus[]>();
  for (const status of statuses) {
    const { kind, name, title = name, group } = status.rule;
    const isWanted =
      (KINDS.get(type) ?? kind) === kind &&
      passes('rule_name[]', title) &&
      passes('rule_group[]', group?.name ?? name) &&
      passes('file[]', group?.file ?? '');
    const key = groupKeyOf(status.rule);
    if (isWanted) groups.set(key, [...(groups.get(key) ?? []), status]);
  }
  const hasAlerts = parameters.text('exclude_alerts') !== 'true';
  return { groups: [...groups.values()].map((members) => groupJson(members, hasAlerts)) };
}

function groupJson(members: readonly RuleStatus[], hasAlerts: boolean) {
  const { name, group, everyMs, rowsMax = 0 } = members[0]!.rule;
  const rules = members.map((status) => ruleJson(status, hasAlerts));
  return {
    name: group?.name ?? name,
    file: group?.file ?? '',
    rules,
    interval: everyMs / 1000,
    limit: rowsMax,
    evaluationTime: rules.reduce((sum, { evaluationTime }) => sum + evaluationTime, 0),
    lastEvaluation: rules[0]!.lastEvaluation,
  };
}

function ruleJson({ rule, alerts, last }: RuleStatus, hasAlerts: boolean) {
  const failing = alerts.find(({ fingerprint }) => fingerprint === FAILING);
  const common = {
    name: rule.title ?? rule.name,
    query: rule.promql?.expression ?? rule.sql,
    labels: Object.fromEntries(rule.labels),
    health: failing ? 'err' : 'ok',
    lastError: failing && messageOf(failing),
    evaluationTime: (last?.tookMs ?? 0) / 1000,
    lastEvaluation: last ? new Date(last.atMs).toISOString() : NEVER,
  };
  if (rule.kind === 'recording') return { ...common, type: 'recording' };
  const own = alerts.filter((alert) => !isAboutRule(alert));
  const isFiring = own.some(({ state }) => state === 'firing');
  return {
    ...common,
    type: 'alerting',
    state: isFiring ? 'firing' : own.length > 0 ? 'pending' : 'inactive',
    duration: rule.forMs / 1000,
    keepFiringFor: rule.keepFiringMs / 1000,
    annotations: Object.fromEntries(rule.annotations),
    alerts: hasAlerts ? own.map(alertJson) : [],
  };
}

function alertJson(alert: Alert) {
  const measures = measuresOf(alert);
  const number =
    measures['value'] ?? Object.values(measures).find((each) => typeof each === 'number');
  const value = parseNumber(String(number)) ?? 1;
  return {
    labels: Object.fromEntries(entriesOf(alert.labels)),
    annotations: Object.fromEntries(entriesOf(alert.annotations)),
    state: alert.state,
    activeAt: new Date(alert.activeMs).toISOString(),
    keepFiringSince: alert.absentMs && new Date(alert.absentMs).toISOString(),
    value: Number.isFinite(value)
      ? value.toExponential().replace(/(?<=e.)\d$/, '0$&')
      : sampleText(value),
  };
}
