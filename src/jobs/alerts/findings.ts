/** Turns the rows of an alert's query into findings, by adding the rule's labels and annotations. */
import { validation } from '../../base/errors.ts';
import { ALERT_CHARS_MAX, ALERT_ROWS_MAX } from '../../base/limits/alerts.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { NAME_LABEL } from '../../base/rows/metric-names.ts';
import type { RuleEntry, Templates } from '../../catalog/api.ts';
import { nextTurn } from '../../host/timers.ts';
import {
  expandTemplate,
  labelsFrom,
  labelsText,
  parseTemplate,
  sampleText,
  shortened,
  type Template,
  type TemplateContext,
} from '../../promql/api.ts';
import { type BEHIND, FAILING, type Finding, fingerprintOf } from './alert.ts';
import { alertRows, type Measure, type RuleReader, type RuleRow, samplesOf } from './rule-query.ts';

export interface Findings {
  readonly findings: readonly Finding[];
  /** Present if the findings hold, but the rule needs to be corrected. */
  readonly problem?: string | undefined;
}

type Parsed = readonly (readonly [name: string, template: Template])[];

/** How long templates may keep the thread from answering requests. */
const TURN_MS = 10;

/** Catalog entries are immutable, so their templates are parsed only once. */
const PARSED = new WeakMap<Templates, Parsed>();

/** Evaluates an alert's query at this time. Throws ServiceError. */
export async function findingsOf(
  rule: RuleEntry,
  atMs: number,
  reader: RuleReader,
): Promise<Findings> {
  const rows = await alertRows(rule, { atMs, rowsMax: rule.rowsMax ?? ALERT_ROWS_MAX }, reader);
  const context = templateContext(rule, atMs, reader);
  const findings = new Map<string, Finding>();
  let problem: string | undefined;
  for (const row of rows) {
    const finding = await findingOf(rule, row, context);
    if (!findings.has(finding.fingerprint)) findings.set(finding.fingerprint, finding);
    else if (rule.promql !== undefined)
      throw validation(
        'vector contains metrics with the same labelset after applying alert labels',
      );
    else {
      // The first of the rows still fires, because the condition that the user watches does hold.
      problem ??=
        `several rows have the labels ${labelsText(finding.labels)}, and only the first is used. ` +
        'Group the rows, or cast a column that tells them apart to varchar';
    }
  }
  return { findings: [...findings.values()], problem };
}

async function findingOf(
  rule: RuleEntry,
  row: RuleRow,
  context: TemplateContext,
): Promise<Finding> {
  const expanded = async (templates: Templates, into: Map<string, string>) => {
    for (const [name, template] of parsed(templates))
      into.set(name, await expandTemplate(template, row, context));
    return into;
  };
  const own = await expanded(rule.labels, new Map(row.labels));
  own.delete(NAME_LABEL);
  const labels = labelsFrom(own.set('alertname', rule.title ?? rule.name));
  const values = [...row.measures];
  const listed = values.map(([name, value]) => `${name} = ${measureText(value)}`).join(', ');
  const defaults = new Map(rule.promql || listed === '' ? [] : [['summary', shortened(listed)]]);
  const annotations = [...(await expanded(rule.annotations, defaults))].flat();
  const measures = `{${values.map(([name, value]) => `${JSON.stringify(name)}:${measureJson(value)}`)}}`;
  if (sumOf([...labels, ...annotations, measures], ({ length }) => length) > ALERT_CHARS_MAX)
    throw validation(`an alert has more than ${ALERT_CHARS_MAX} characters`);
  return { fingerprint: fingerprintOf(labels), labels, annotations, measures };
}

/** Returns the finding that a rule fails, or that it is behind. */
export function findingAbout(
  rule: RuleEntry,
  fingerprint: typeof FAILING | typeof BEHIND,
  summary: string,
): Finding {
  const severity = rule.labels.find(([name, text]) => name === 'severity' && !text.includes('{{'));
  const labels = labelsFrom([
    ['alertname', fingerprint === FAILING ? 'RuleFailing' : 'RuleBehind'],
    ['rule', rule.name],
    ['severity', severity?.[1] ?? 'warning'],
  ]);
  return { fingerprint, labels, annotations: ['summary', shortened(summary)], measures: '{}' };
}

function parsed(templates: Templates): Parsed {
  const all =
    PARSED.get(templates) ?? templates.map(([name, text]) => [name, parseTemplate(text)] as const);
  PARSED.set(templates, all);
  return all;
}

/** The rows of one evaluation share the results of the queries in their templates. */
function templateContext({ promql }: RuleEntry, atMs: number, reader: RuleReader): TemplateContext {
  const results = new Map<string, Awaited<ReturnType<TemplateContext['query']>>>();
  let turnStartMs = reader.clock.elapsedMs();
  return {
    async pause() {
      if (reader.clock.elapsedMs() - turnStartMs < TURN_MS) return;
      await nextTurn();
      reader.signal().throwIfAborted();
      turnStartMs = reader.clock.elapsedMs();
    },
    async query(expression) {
      if (promql === undefined) throw validation('query works only in a rule of PromQL');
      const known = results.get(expression);
      if (known !== undefined) return known;
      const source = { ...promql, expression, offsetMs: 0 };
      const samples = await samplesOf(source, { atMs, rowsMax: ALERT_ROWS_MAX }, reader);
      const result = samples.map(
        ({ labels, value }) => new Map(Object.entries({ Labels: labels, Value: value })),
      );
      results.set(expression, result);
      return result;
    },
  };
}

function measureText(value: Measure): string {
  return typeof value === 'number' ? sampleText(value) : String(value ?? 'NULL');
}

/** JSON has no infinity or NaN, so these become strings. */
function measureJson(value: Measure): string {
  if (value === undefined) return 'null';
  const isText =
    typeof value === 'string' || (typeof value === 'number' && !Number.isFinite(value));
  return isText ? JSON.stringify(measureText(value)) : String(value);
}
