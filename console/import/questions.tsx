/** Asks the questions that an ambiguous file raises, and turns the choices into hints. */
import type { Signal } from '@preact/signals';
import type { MappingHints, Question } from '../../src/import/api.ts';
import { zoneName } from '../times.ts';
import { type Role, withRole } from './preview.tsx';

export const NO_HINTS: MappingHints = { time: {}, dimensions: {}, measures: {}, skipped: [] };

export function Questions({
  all,
  hints,
}: {
  all: readonly Question[];
  hints: Signal<MappingHints>;
}) {
  return (
    <>
      {all.map((question) => (
        <QuestionPrompt
          key={`${question.about} ${question.column}`}
          question={question}
          onChoose={(choice) => {
            hints.value = withChoice(hints.value, question, choice);
          }}
        />
      ))}
      {all.length > 0 && hints.value !== NO_HINTS && (
        <button
          type="button"
          onClick={() => {
            hints.value = NO_HINTS;
          }}
        >
          Choose again
        </button>
      )}
    </>
  );
}

/** Asks the user to resolve an ambiguity in the file, such as whether 01/02 is in January. */
function QuestionPrompt({
  question,
  onChoose,
}: {
  question: Question;
  onChoose: (choice: string) => void;
}) {
  const { about, column, place, why, choices } = question;
  const names: Readonly<Record<string, string>> = {
    dmy: 'The day comes first',
    mdy: 'The month comes first',
    '.': 'Decimal point',
    ',': 'Decimal comma',
    text: 'Like 14:30',
    hhmm: 'Hours and minutes: 1430',
    hhmmss: 'With seconds: 143000',
    dotted: 'Hours and minutes: 14.30',
    hours: 'Hours',
    ending: 'Hour ending',
    counted: 'Hours counted from midnight',
    'half-hours': 'Numbered half hours',
    'quarter-hours': 'Numbered quarter hours',
    minutes: 'Minutes of the day',
    seconds: 'Seconds of the day',
    days: 'Fractions of a day',
    first: 'First occurrence',
    second: 'Second occurrence',
    ymd: 'The year comes first',
    dimension: 'Use as a dimension',
    measure: 'Store as a string measure',
    number: 'Store as numbers',
    missing: 'Treat as a missing value',
    'left out': 'Skip the column',
  };
  return (
    <div class="advice">
      <p>
        {place && about !== 'columns' && `Line ${place.line}, column ${column}: '${place.text}'. `}
        {why}
        {about === 'time' &&
          (choices.length === 0
            ? ' Write them like 2026-12-18T08:00:00Z.'
            : ' Which column holds the timestamps?')}
      </p>
      {(about === 'zone' ? ['UTC', zoneName('local')] : choices).map((choice) => (
        <button key={choice} type="button" onClick={() => onChoose(choice)}>
          {names[choice] ?? choice}
        </button>
      ))}
    </div>
  );
}

function withChoice(
  hints: MappingHints,
  { about, column, markers }: Question,
  choice: string,
): MappingHints {
  if (about === 'place') {
    if (choice === 'missing') return { ...hints, missing: markers };
    if (choice !== 'measure' && choice !== 'number') return withRole(hints, column, choice as Role);
    const type = choice === 'number' ? 'double' : 'varchar';
    const chosen = withRole(hints, column, 'measure');
    return { ...chosen, measures: { ...chosen.measures, [column]: type } };
  }
  if (about === 'decimal') return { ...hints, decimal: choice as '.' | ',' };
  const time: Partial<Record<typeof about, MappingHints['time']>> = {
    dates: { format: choice as 'dmy' },
    clock: { clockFormat: choice as 'hhmm' },
    repeated: { repeated: choice as 'first' },
    zone: { zone: choice },
    zoneColumn: { zoneColumn: choice },
  };
  return { ...hints, time: { ...hints.time, ...(time[about] ?? { column: choice }) } };
}
