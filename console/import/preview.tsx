/** Previews the first rows of a file and lets the user change the mapping of each column. */
import type { Mapping, MappingHints } from '../../src/formats/api.ts';
import type { Survey } from '../../src/formats/import/api.ts';

const PLACES = ['time', 'dimension', 'measure', 'left out'] as const;
export type Place = (typeof PLACES)[number];

/** Assigns a role to a column, replacing any earlier hint for it. */
export function placedAs(hints: MappingHints, column: string, place: Place): MappingHints {
  const { [column]: _, ...dimensions } = hints.dimensions;
  const { [column]: __, ...measures } = hints.measures;
  const skipped = hints.skipped.filter((name) => name !== column);
  const { column: time, ...ownTime } = hints.time;
  return {
    ...hints,
    dimensions: place === 'dimension' ? { ...dimensions, [column]: column } : dimensions,
    measures: place === 'measure' ? { ...measures, [column]: undefined } : measures,
    skipped: place === 'left out' ? [...skipped, column] : skipped,
    // A different time column may have a different format, so the old time hints are dropped.
    time: place === 'time' ? { column } : time === column ? ownTime : hints.time,
  };
}

interface PreviewProps {
  readonly survey: Survey;
  readonly mapping: Mapping;
  readonly place: (column: string, place: Place) => void;
}

interface Placed {
  readonly place: Place | 'measure name';
  /** The column's type, and its name in the table if it is renamed. */
  readonly as: string;
}

function placesIn({ time, dimensions, measures, measureName }: Mapping): Map<string, Placed> {
  const places = new Map<string, Placed>();
  for (const column of [time.column, time.clock]) {
    if (column !== undefined) places.set(column, { place: 'time', as: '' });
  }
  const renamed = (name: string, column: string) => (name === column ? '' : `as ${name}`);
  for (const [name, from] of Object.entries(dimensions)) {
    const column = typeof from === 'string' ? from : 'column' in from ? from.column : undefined;
    if (column !== undefined) {
      places.set(column, { place: 'dimension', as: renamed(name, column) });
    }
  }
  for (const [name, { column, type }] of Object.entries(measures)) {
    places.set(column, { place: 'measure', as: `${type} ${renamed(name, column)}` });
  }
  if (typeof measureName === 'string') places.set(measureName, { place: 'measure name', as: '' });
  return places;
}

export function Preview({ survey: { profile, first }, mapping, place: choose }: PreviewProps) {
  const { columns } = profile;
  const places = placesIn(mapping);
  const head = (name: string) => {
    const { place, as } = places.get(name) ?? { place: 'left out', as: '' };
    if (place === 'measure name') return <small>{place}</small>;
    return (
      <small>
        <select
          aria-label={`What ${name} becomes`}
          value={place}
          onChange={({ currentTarget }) => choose(name, currentTarget.value as Place)}
        >
          {PLACES.map((one) => (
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
          {first.map(({ line, cells }) => (
            <tr key={line}>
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
