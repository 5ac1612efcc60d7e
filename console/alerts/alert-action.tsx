/** The form behind *Alert*, which creates an alert from the charted query. */
import { type Signal, signal } from '@preact/signals';
import { type Action, Field } from '../manage/action-form.tsx';
import type { Run } from '../query/run.ts';
import { shapeOfTable } from '../query/table-chart.ts';
import { linesOf } from '../results/chart-data.ts';
import { queryTexts } from '../server/query.ts';
import { noticeChanges } from '../server/schema.ts';
import { minuteText } from '../times.ts';
import { created } from './created.ts';
import {
  type Charted,
  type Condition,
  chartedBy,
  conditionsFor,
  createStatement,
  type Draft,
  DURATION_PATTERN,
  durationMs,
  firstDraft,
  READING_AGE,
  textsOf,
  watchedSinceMs,
} from './draft.ts';
import { Preview } from './preview.tsx';

const CONDITIONS: Readonly<Record<Condition, string>> = {
  above: 'a value is above a limit',
  below: 'a value is below a limit',
  silent: 'no data arrives',
  own: 'my own query returns rows',
};

interface FieldsProps {
  readonly charted: Charted;
  readonly draft: Signal<Draft>;
}

export async function alertOf(run: Run): Promise<Action> {
  const { text, expanded, rows } = run;
  const columns = rows.columns.map(({ name }) => name);
  // The charted table may be newer than the cached schema.
  await noticeChanges().catch(() => {});
  // Without the table's columns no condition can be offered, but a query can still be typed.
  const charted = await chartedBy(expanded.sql, columns, (table) =>
    shapeOfTable(table).catch(() => ({ dimensions: [], measures: [], valueColumns: [] })),
  );
  // The server's clock may differ from the browser's, for example if it is a manual one.
  const nowMs = await queryTexts('SELECT to_milliseconds(now())').then(
    ([row]) => Number(row?.[0]),
    () => Date.now(),
  );
  const draft = signal(firstDraft(charted, text, expanded.values, nowMs));
  return {
    service: 'query',
    operation: 'Query',
    title: 'New alert',
    verb: 'Create',
    isWide: true,
    fields: <AlertFields charted={charted} draft={draft} range={chartedRange(run)} />,
    input: () => ({ QueryString: createStatement(charted, draft.value) }),
    onRows: ([row]) => {
      created.value = { name: textsOf(charted, draft.value).name, note: row?.at(-1) ?? '' };
    },
  };
}

/** A query without time macros ignores the page's range, so its chart spans the times of its rows. */
function chartedRange({ text, expanded, rows }: Run): { fromMs: number; toMs: number } {
  const lines = text.includes('$__time') ? undefined : linesOf(rows);
  if (lines === undefined) return { fromMs: expanded.values.fromMs, toMs: expanded.values.toMs };
  const ends = lines.flatMap(({ times }) => [times[0]! * 1000, times.at(-1)! * 1000]);
  ends.sort((a, b) => a - b);
  return { fromMs: Math.floor(ends[0]!), toMs: Math.ceil(ends.at(-1)!) };
}

function AlertFields({
  charted,
  draft,
  range,
}: FieldsProps & { range: ReturnType<typeof chartedRange> }) {
  const now = draft.value;
  const { name, message, sql } = textsOf(charted, now);
  const change = ({ target }: Event) => {
    const { name: field, value } = target as HTMLInputElement;
    // A query that the user has edited is no longer generated, so that no other field overwrites it.
    const own = field === 'sql' && { condition: 'own' as const };
    draft.value = { ...draft.value, [field]: value, ...own };
  };
  // The preview shows an alert that was created at the start of the range, which may be weeks ago.
  const previewed = { ...now, createdMs: Math.min(now.createdMs, range.fromMs) };
  const request = {
    ...range,
    statement: createStatement(charted, previewed),
    sql: textsOf(charted, previewed).sql,
    severity: now.severity.trim(),
    everyMs: durationMs(now.every),
    forMs: durationMs(now.for || '0s'),
  };
  return (
    <div class="alert-fields" onInput={change}>
      <fieldset>
        <ConditionFields charted={charted} draft={draft} />
        <div class="pair">
          <Field
            name="every"
            label="Every"
            value={now.every}
            pattern={DURATION_PATTERN}
            hint="How often it is checked, such as 30s or 1m."
          />
          <Field
            name="for"
            label="For"
            value={now.for}
            pattern={DURATION_PATTERN}
            isOptional
            hint="How long it must last before it fires."
          />
        </div>
        <Field name="name" label="Name" value={name} />
        <div class="pair">
          <Field name="database" label="Database" value={now.database} />
          <Field name="severity" label="Severity" value={now.severity} isOptional />
        </div>
        <Field
          name="message"
          label="Message"
          value={message}
          isOptional
          hint="{{ .column }} inserts a value of the row."
        />
      </fieldset>
      <fieldset>
        <label>
          Query
          <textarea name="sql" rows={8} required spellcheck={false} value={sql} />
          <small class="hint">
            Each row is an alert, which its strings identify. Return one row for each device that is
            in trouble now. You can join a table of limits, or use promql().
          </small>
        </label>
        <Preview request={request} />
      </fieldset>
    </div>
  );
}

function ConditionFields({ charted, draft }: FieldsProps) {
  const { condition, measure, grouping, limit, silence } = draft.value;
  const hasLimit = condition === 'above' || condition === 'below';
  const table = charted.kind === 'table' && condition !== 'own' ? charted : undefined;
  return (
    <>
      <Choice
        name="condition"
        label="Alert when"
        value={condition}
        options={conditionsFor(charted).map((each) => [each, CONDITIONS[each]])}
      />
      {hasLimit && (
        <div class="pair">
          {table && (
            <Choice
              name="measure"
              label="Measure"
              value={measure}
              options={table.shape.measures.map((each) => [each, each])}
            />
          )}
          <Field name="limit" label="Limit" value={limit} pattern={String.raw`-?\d+(\.\d+)?`} />
          {table && (
            <small class="hint">It applies to the latest reading of the last {READING_AGE}.</small>
          )}
        </div>
      )}
      {condition === 'silent' && (
        <Field
          name="silence"
          label="Silent for"
          value={silence}
          pattern={DURATION_PATTERN}
          hint={`It applies to every device with rows after ${minuteText(watchedSinceMs(draft.value))}, for as long as the table keeps them.`}
        />
      )}
      {table && (
        <Choice
          name="grouping"
          label="One alert for each"
          value={grouping}
          options={table.groupings.map((names, at) => [`${at}`, names.join(', ') || 'whole table'])}
        />
      )}
    </>
  );
}

interface ChoiceProps {
  readonly name: keyof Draft;
  readonly label: string;
  readonly value: string;
  readonly options: readonly (readonly [value: string, text: string])[];
}

function Choice({ name, label, value, options }: ChoiceProps) {
  return (
    <label>
      {label}
      <select name={name} value={value}>
        {options.map(([option, text]) => (
          <option key={option} value={option}>
            {text}
          </option>
        ))}
      </select>
    </label>
  );
}
