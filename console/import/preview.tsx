/** Previews the first rows of a file and lets the user change the mapping of each column. */
import type { Mapping, MappingHints } from '../../src/formats/api.ts';
import type { Survey } from '../../src/formats/import/api.ts';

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
  readonly mapping: Mapping;
  readonly role: (column: string, role: Role) => void;
}

interface ColumnRole {
  readonly role: Role | 'measure name';
  /** The column's type, and its name in the table if it is renamed. */
  readonly as: string;
}

function rolesIn({ time, dimensions, measures, measureName }: Mapping): Map<string, ColumnRole> {
  const roles = new Map<string, ColumnRole>();
  for (const column of [time.column, time.clock]) {
    if (column !== undefined) roles.set(column, { role: 'time', as: '' });
  }
  const renamed = (name: string, column: string) => (name === column ? '' : `as ${name}`);
  for (const [name, from] of Object.entries(dimensions)) {
    const column = typeof from === 'string' ? from : 'column' in from ? from.column : undefined;
    if (column !== undefined) {
      roles.set(column, { role: 'dimension', as: renamed(name, column) });
    }
  }
  for (const [name, { column, type }] of Object.entries(measures)) {
    roles.set(column, { role: 'measure', as: `${type} ${renamed(name, column)}` });
  }
  if (typeof measureName === 'string') roles.set(measureName, { role: 'measure name', as: '' });
  return roles;
}

export function Preview({ survey: { profile, first }, mapping, role: choose }: PreviewProps) {
  const { columns } = profile;
  const roles = rolesIn(mapping);
  const head = (name: string) => {
    const { role, as } = roles.get(name) ?? { role: 'left out', as: '' };
    if (role === 'measure name') return <small>{role}</small>;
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
        {as}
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
    </div>
  );
}
