/** Previews the first rows of a file and lets the user change the mapping of each column. */
import {
  type ColumnDecision,
  describeIgnoredCells,
  describeSources,
  type ExplainedMapping,
  type MappingHints,
} from '../../src/import/api.ts';
import type { Survey } from '../../src/import/send/api.ts';

const ROLES = ['time', 'dimension', 'measure', 'left out'] as const;
export type Role = (typeof ROLES)[number];

/** Assigns a role to a column, replacing any earlier hint for it. */
export function withRole(hints: MappingHints, column: string, role: Role): MappingHints {
  const { [column]: _, ...dimensions } = hints.dimensions;
  const { [column]: __, ...measures } = hints.measures;
  const skipped = hints.skipped.filter((name) => name !== column);
  const { column: time, ...ownTime } = hints.time;
  return {
    ...hints,
    dimensions: role === 'dimension' ? { ...dimensions, [column]: column } : dimensions,
    measures: role === 'measure' ? { ...measures, [column]: undefined } : measures,
    skipped: role === 'left out' ? [...skipped, column] : skipped,
    // A different time column may have a different format, so the old time hints are dropped.
    time: role === 'time' ? { column } : time === column ? ownTime : hints.time,
  };
}

interface PreviewProps {
  readonly survey: Survey;
  readonly explained: ExplainedMapping;
  /** Makes a missing-value marker an ordinary value. */
  readonly keep: (marker: string) => void;
  readonly role: (column: string, role: Role) => void;
}

/** Returns the column's type, and its name in the table if it is renamed. */
function storedAs(
  { column, role, name, type }: ColumnDecision,
  { mapping }: ExplainedMapping,
): string {
  const renamed = name === column ? '' : `as ${name}`;
  if (role !== 'measure') return role === 'dimension' ? renamed : '';
  const unit = mapping.measures[name]?.unit;
  return `${type}${unit === undefined ? '' : ` in ${unit}`} ${renamed}`;
}

export function Preview({
  survey: { profile, first },
  explained,
  keep,
  role: choose,
}: PreviewProps) {
  const { columns } = profile;
  const decisions = new Map(explained.decisions.map((decision) => [decision.column, decision]));
  const head = (name: string) => {
    const decision = decisions.get(name)!;
    if (decision.role === 'measure_name') return <small>measure name</small>;
    const role = decision.role === 'ignored' ? 'left out' : decision.role;
    return (
      <small>
        <select
          aria-label={`What ${name} becomes`}
          value={role}
          onChange={({ currentTarget }) => choose(name, currentTarget.value as Role)}
        >
          {ROLES.map((one) => (
            <option key={one}>{one}</option>
          ))}
        </select>{' '}
        {storedAs(decision, explained)}
      </small>
    );
  };
  return (
    <div class="preview-rows">
      <table class="facts">
        <thead>
          <tr>
            {columns.map(({ name }) => (
              <th key={name}>
                {name}
                {head(name)}
                <small class="hint">{describeSources(decisions.get(name)!, 'chosen')}</small>
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {first.map(({ line, cells }, row) => (
            <tr key={`${line} ${row}`}>
              {columns.map(({ name }, at) => (
                <td key={name}>{cells[at]}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {explained.ignored.map((cells) => {
        const { column, marker, flag } = cells;
        return (
          <p key={`${column} ${marker}`} class="hint">
            Ignored: {describeIgnoredCells(cells)}.{' '}
            {marker !== undefined && flag !== undefined && (
              <button type="button" onClick={() => keep(marker)}>
                Treat as a value
              </button>
            )}
          </p>
        );
      })}
    </div>
  );
}
